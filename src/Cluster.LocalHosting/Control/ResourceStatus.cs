using System.Globalization;
using System.Text.Json.Serialization;

namespace Cluster.LocalHosting.Control;

/// <summary>A snapshot of one process or embedded server of the application.</summary>
/// <param name="Name">Unique: <c>redis</c>, <c>silo-1</c>, <c>dashboard</c> ...</param>
/// <param name="Type"><c>project</c>, <c>redis</c>, <c>postgres</c> or <c>database</c>.</param>
/// <param name="Group">The resource it is a replica of (<c>silo</c> for <c>silo-1</c>), or its own name.</param>
/// <param name="State">The lifecycle state.</param>
/// <param name="Reason">Why it is unhealthy, waiting or failed, in one line, or null.</param>
/// <param name="Source">
/// The implementation, in one line: <c>redis-server 7.0.15 on this machine</c>, <c>embedded SQLite</c>, or a project's name.
/// </param>
/// <param name="Endpoints">Addresses, such as <c>http://127.0.0.1:5012</c>.</param>
/// <param name="ProcessId">The process ID, or null if it has no process.</param>
/// <param name="StartedAt">When the process started (UTC), or null.</param>
/// <param name="Restarts">The number of restarts after a crash.</param>
/// <param name="ExitCode">The last process's exit code, or null.</param>
/// <param name="LogFile">The file that receives its output, or null.</param>
public sealed record ResourceStatus(
    string Name,
    string Type,
    string Group,
    ResourceState State,
    string? Reason,
    string Source,
    IReadOnlyList<string> Endpoints,
    int? ProcessId,
    DateTimeOffset? StartedAt,
    int Restarts,
    int? ExitCode,
    string? LogFile)
{
    /// <summary>Names the resource's process. A request that gives this tag is refused once the resource has another process.</summary>
    public string ETag => ProcessId?.ToString(CultureInfo.InvariantCulture) ?? "none";

    /// <summary>Returns the tag of a group: those of its replicas, separated by commas.</summary>
    public static string ETagOf(IEnumerable<ResourceStatus> replicas) => string.Join(',', replicas.Select(replica => replica.ETag));
}

/// <summary>The lifecycle state of a resource.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ResourceState>))]
public enum ResourceState
{
    /// <summary>Waiting for its dependencies, or for a restart.</summary>
    Waiting,

    /// <summary>Its process was started and is not healthy yet.</summary>
    Starting,

    /// <summary>Its process is running and healthy.</summary>
    Running,

    /// <summary>Its process is running, but its health check fails.</summary>
    Unhealthy,

    /// <summary>It was asked to stop and is draining.</summary>
    Stopping,

    /// <summary>It exited with code 0, or was stopped on request.</summary>
    Exited,

    /// <summary>It could not be started, or ended with an error; <see cref="ResourceStatus.Reason"/> says why.</summary>
    FailedToStart,
}

/// <summary>One line of a resource's output.</summary>
/// <param name="At">When it was read (UTC).</param>
/// <param name="Resource">The resource that wrote it.</param>
/// <param name="IsError">True for standard error.</param>
/// <param name="Text">The line, without its terminator.</param>
public sealed record LogLine(DateTimeOffset At, string Resource, bool IsError, string Text);
