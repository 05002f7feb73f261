using System.Globalization;
using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Logs;
using Cluster.LocalHosting.Supervision;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cluster.AspireHosting;

/// <summary>Marks and describes a resource that the control API and the console show.</summary>
/// <param name="Type">As in the control API: <c>project</c>, <c>redis</c>, <c>postgres</c> or <c>database</c>.</param>
/// <param name="Group">The group of replicas that it belongs to, or its own name.</param>
/// <param name="Source">A one-line description of the implementation.</param>
internal sealed record ShownAnnotation(string Type, string Group, string Source) : IResourceAnnotation;

/// <summary>Converts Aspire's snapshots of a resource to a <see cref="ResourceStatus"/>, and decides when to restart it.</summary>
internal sealed class ShownResource
{
    /// <summary>Aspire's state for a process that it no longer tracks. No further state follows.</summary>
    private const string Lost = "Unknown";

    private readonly LogStore _logs;
    private bool _wasHealthy;
    private bool _hasEverBeenHealthy;
    private int _deaths;
    private string? _failedStart;

    public ShownResource(IResource resource, LogStore logs)
    {
        _logs = logs;
        Resource = resource;
        Shown = resource.Annotations.OfType<ShownAnnotation>().Last();
        IsProgram = Shown.Type == "project" && !resource.Annotations.OfType<EndpointAnnotation>().Any();
        Status = new ResourceStatus(
            resource.Name, Shown.Type, Shown.Group, ResourceState.Waiting, null, Shown.Source, [], null, null, 0, null, null);
    }

    public IResource Resource { get; }

    public ShownAnnotation Shown { get; }

    public string Name => Resource.Name;

    /// <summary>True for a resource that runs to completion.</summary>
    public bool IsProgram { get; }

    /// <summary>The name that Aspire gives to its process, and to the process's output.</summary>
    public string? InstanceId { get; set; }

    /// <summary>False after a stop request.</summary>
    public bool IsWanted { get; set; } = true;

    /// <summary>True while it has no process and Aspire is not about to start one.</summary>
    public bool IsDown { get; private set; } = true;

    /// <summary>The number of restarts after a crash.</summary>
    public int Restarts { get; set; }

    public ResourceStatus Status { get; private set; }

    /// <summary>Applies a snapshot. Returns the restart delay if the resource crashed and should be restarted, otherwise null.</summary>
    public TimeSpan? Observe(CustomResourceSnapshot snapshot)
    {
        var state = snapshot.State?.Text;
        var wasDown = IsDown;
        var wasStopping = Status.State == ResourceState.Stopping;
        IsDown = state is null or Lost || state == KnownResourceStates.NotStarted || KnownResourceStates.TerminalStates.Contains(state);
        var hasJustEnded = IsDown && !wasDown && HasRun(state, snapshot);
        var shouldKeepRunning = IsWanted && !wasStopping && !IsProgram;
        if (hasJustEnded && shouldKeepRunning && snapshot.ExitCode is not 0)
            return Die(snapshot);

        if (IsDown && Status is { State: ResourceState.Waiting or ResourceState.FailedToStart, Reason: not null } && IsWanted)
        {
            // The crash is already recorded. Ignore further snapshots of it.
            return null;
        }

        _wasHealthy &= !IsDown;
        var (mapped, reason) = MapState(state, snapshot);
        var processId = snapshot.Properties.FirstOrDefault(property => property.Name == "executable.pid")?.Value as int?;
        var hasProcess = state == KnownResourceStates.Running || mapped == ResourceState.Stopping;
        Status = Status with
        {
            State = mapped,
            Reason = reason,
            Endpoints = snapshot.Urls.Length == 0
                ? Status.Endpoints
                : [.. snapshot.Urls.Where(url => !url.IsInternal && !url.Name!.StartsWith("orleans-", StringComparison.Ordinal))
                    .Select(url => url.Url.Split("/login?")[0])], // Viewers see these, so they must not sign in.
            // Until the process runs, Aspire reports 0 or the ID of the previous process. Neither is safe to pass to kill.
            ProcessId = processId > 0 && hasProcess ? processId : null,
            StartedAt = snapshot.StartTimeStamp is { } started ? new DateTimeOffset(started.ToUniversalTime()) : null,
            Restarts = Restarts,
            ExitCode = IsDown ? snapshot.ExitCode : null,
            LogFile = File.Exists(_logs.FileOf(Name)) ? _logs.FileOf(Name) : null,
        };
        return null;
    }

    /// <summary>Marks a resource with a pending restart as exited, because Aspire will not report the exit again.</summary>
    public bool CancelRestart()
    {
        if (!IsDown || Status is not { State: ResourceState.Waiting, Reason: not null })
            return false;

        Status = Status with { State = ResourceState.Exited, Reason = null };
        return true;
    }

    /// <summary>
    /// False for a container that has not been created, because Aspire retries that itself, and for a database, which has its server's
    /// lifetime.
    /// </summary>
    private bool HasRun(string? state, CustomResourceSnapshot snapshot) =>
        Shown.Type == "project"
            || (snapshot.StartTimeStamp is not null && state != KnownResourceStates.FailedToStart && Shown.Type != "database");

    private TimeSpan? Die(CustomResourceSnapshot snapshot)
    {
        var now = TimeProvider.System.GetUtcNow().UtcDateTime;
        var lived = (snapshot.StopTimeStamp ?? now) - (snapshot.StartTimeStamp ?? now);
        _deaths = _wasHealthy && lived > Supervisor.StableAfter ? 1 : _deaths + 1;
        var reason = DescribeEnd(snapshot);
        _failedStart = _wasHealthy ? null : $"its last start {reason}";
        _wasHealthy = false;
        if (_deaths >= Supervisor.GiveUpAfter && !_hasEverBeenHealthy)
        {
            Set(ResourceState.FailedToStart, string.Create(CultureInfo.InvariantCulture, $"{reason} (gave up after {_deaths} starts)"));
            return null;
        }

        var pause = Supervisor.RestartDelay(_deaths);
        Set(ResourceState.Waiting, string.Create(CultureInfo.InvariantCulture, $"{reason}; starts again after {pause.TotalSeconds:0.#} s"));
        return pause;

        void Set(ResourceState state, string why) =>
            Status = Status with { State = state, Reason = why, ProcessId = null, ExitCode = snapshot.ExitCode };
    }

    private (ResourceState State, string? Reason) MapState(string? state, CustomResourceSnapshot snapshot)
    {
        if (state == KnownResourceStates.Running)
        {
            var reason = snapshot.HealthReports.FirstOrDefault(report => report.Status != HealthStatus.Healthy)?.Description;
            if (snapshot.HealthStatus is HealthStatus.Healthy or HealthStatus.Degraded)
            {
                _wasHealthy = _hasEverBeenHealthy = true;
                _failedStart = null;
                return (ResourceState.Running, reason);
            }

            // If the port is taken, another program answers the health check, and only the failed start has the cause.
            return (_wasHealthy ? ResourceState.Unhealthy : ResourceState.Starting, _failedStart ?? reason);
        }

        return state switch
        {
            "Starting" when snapshot.StartTimeStamp is not null => (ResourceState.Starting, null),
            "Stopping" => (ResourceState.Stopping, null),
            "RuntimeUnhealthy" => (ResourceState.Unhealthy, "the container engine is not healthy"),
            "FailedToStart" when Shown.Type == "database" => (ResourceState.FailedToStart, "its server could not be started"),
            "FailedToStart" => (ResourceState.FailedToStart, LastError() ?? "it could not be started"),
            "Exited" or "Finished" when IsProgram && IsWanted && snapshot.ExitCode is not (0 or null) =>
                (ResourceState.FailedToStart, DescribeEnd(snapshot)),
            "Exited" or "Finished" or Lost => (ResourceState.Exited, null),
            _ => (ResourceState.Waiting, null),
        };
    }

    private string DescribeEnd(CustomResourceSnapshot snapshot)
    {
        // An unhandled exception ends the process with a signal. Its first line has the cause, and the stack follows.
        var crash = Errors().LastOrDefault(line =>
            line.At >= Status.StartedAt && line.Text.StartsWith("Unhandled exception", StringComparison.Ordinal));
        if (crash is not null)
            return $"crashed: {crash.Text.Trim()}";

        var end = snapshot.ExitCode is { } code and >= 0 and <= 128
            ? string.Create(CultureInfo.InvariantCulture, $"ended with exit code {code}")
            : "was killed";
        return snapshot.ExitCode is > 0 and <= 128 && LastError() is { } error ? $"{end}: {error}" : end;
    }

    private string? LastError() => Errors().LastOrDefault()?.Text.Trim();

    /// <summary>The latest lines on standard error. A container engine writes its errors to standard output, with a prefix.</summary>
    private IEnumerable<LocalHosting.Control.LogLine> Errors() => _logs.Tail(name => name == Name, 200).Where(
        line => (line.IsError || line.Text.StartsWith("Error: ", StringComparison.Ordinal)) && !string.IsNullOrWhiteSpace(line.Text));
}
