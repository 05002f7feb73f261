using Cluster.LocalHosting.Logs;

namespace Cluster.LocalHosting.Control;

/// <summary>
/// What the control API and the console show and change: an application of some engine. Names are those of <see cref="ResourceStatus"/>, or
/// of a group.
/// </summary>
internal interface IControlledApplication
{
    /// <summary>All resources, in the order of the application, replicas by number.</summary>
    IReadOnlyList<ResourceStatus> Statuses { get; }

    /// <summary>Each status as it changes, from the thread that changes it; a handler must not block.</summary>
    event Action<ResourceStatus>? StatusChanged;

    /// <summary>When the AppHost started.</summary>
    DateTimeOffset StartedAt { get; }

    /// <summary>The <c>.cluster</c> folder, as an absolute path.</summary>
    string DataFolderPath { get; }

    /// <summary>The addresses that are meant for people, with what is there: <c>Dashboard</c>.</summary>
    IReadOnlyList<(string Name, string Address)> ExternalEndpoints { get; }

    /// <summary>Completes at the next change. Take it before reading what may change, so that no change is missed.</summary>
    Task Changed { get; }

    /// <summary>What the resources write.</summary>
    LogStore Logs { get; }

    /// <summary>True for a resource that does its work and ends; what it writes is meant for whoever started the application.</summary>
    bool IsProgram(string name);

    /// <exception cref="RequestRefusedException">There is no such resource, or the application is stopping.</exception>
    Task StartResourceAsync(string name);

    /// <summary>Returns when the resource has ended.</summary>
    /// <exception cref="RequestRefusedException">There is no such resource.</exception>
    Task StopResourceAsync(string name);

    /// <exception cref="RequestRefusedException">There is no such resource, or the application is stopping.</exception>
    Task RestartResourceAsync(string name);

    /// <summary>Sets how many replicas a group has. Returns when the change is accepted.</summary>
    /// <exception cref="RequestRefusedException">There is no such group, or it cannot have as many.</exception>
    void Scale(string group, int count);

    /// <summary>Stops the whole application, soon.</summary>
    void RequestShutdown();

    /// <summary>
    /// A test for the names of the processes that a name stands for: one, the replicas of a group, or the AppHost itself.
    /// </summary>
    /// <exception cref="RequestRefusedException">There is no such resource.</exception>
    Func<string, bool> NamesOf(string name);
}

/// <summary>A request to the engine cannot be met; the message says what is wrong and what would be right.</summary>
/// <param name="statusCode">The HTTP status that says it: 400, 404 or 409.</param>
/// <param name="message">For people.</param>
internal sealed class RequestRefusedException(int statusCode, string message) : Exception(message)
{
    public int StatusCode { get; } = statusCode;
}
