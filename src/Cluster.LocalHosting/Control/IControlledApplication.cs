using Cluster.LocalHosting.Logs;

namespace Cluster.LocalHosting.Control;

/// <summary>
/// An engine's application, as seen by the control API and the console. A name identifies a <see cref="ResourceStatus"/> or a group.
/// </summary>
internal interface IControlledApplication
{
    /// <summary>All resources, in the order of the application, replicas by number.</summary>
    IReadOnlyList<ResourceStatus> Statuses { get; }

    /// <summary>Raised on the thread that changes a status. Handlers must not block.</summary>
    event Action<ResourceStatus>? StatusChanged;

    DateTimeOffset StartedAt { get; }

    /// <summary>The <c>.cluster</c> folder, as an absolute path.</summary>
    string DataFolderPath { get; }

    /// <summary>The addresses to show to the user, with labels such as <c>Dashboard</c>.</summary>
    IReadOnlyList<(string Name, string Address)> ExternalEndpoints { get; }

    /// <summary>Completes at the next change. Get this task before reading the state, so that no change is missed.</summary>
    Task Changed { get; }

    LogStore Logs { get; }

    /// <summary>Whether a resource runs to completion. The output of such a resource is shown to the user.</summary>
    bool IsProgram(string name);

    /// <exception cref="RequestRefusedException">There is no such resource, or the application is stopping.</exception>
    Task StartResourceAsync(string name);

    /// <summary>Completes when the resource has exited.</summary>
    /// <exception cref="RequestRefusedException">There is no such resource.</exception>
    Task StopResourceAsync(string name);

    /// <exception cref="RequestRefusedException">There is no such resource, or the application is stopping.</exception>
    Task RestartResourceAsync(string name);

    /// <summary>Sets how many replicas a group has. Returns when the change is accepted.</summary>
    /// <exception cref="RequestRefusedException">There is no such group, or the count is out of range.</exception>
    void Scale(string group, int count);

    /// <summary>Requests that the application stop, without waiting for it.</summary>
    void RequestShutdown();

    /// <summary>Returns a predicate for the processes that a name refers to: one resource, a group's replicas, or the AppHost.</summary>
    /// <exception cref="RequestRefusedException">There is no such resource.</exception>
    Func<string, bool> NamesOf(string name);
}

/// <summary>Thrown when the engine rejects a request.</summary>
/// <param name="statusCode">The HTTP status: 400, 401, 404 or 409.</param>
/// <param name="message">The problem and the remedy.</param>
internal sealed class RequestRefusedException(int statusCode, string message) : Exception(message)
{
    public int StatusCode { get; } = statusCode;
}
