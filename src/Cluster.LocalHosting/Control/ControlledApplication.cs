using Cluster.LocalHosting.Logs;
using Cluster.LocalHosting.Supervision;

namespace Cluster.LocalHosting.Control;

/// <summary>
/// An engine's application, as seen by the control API and the console. A name identifies a <see cref="ResourceStatus"/> or a group.
/// </summary>
internal abstract class ControlledApplication
{
    private readonly TaskCompletionSource _shutdown = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public StatusBoard Board { get; } = new();

    /// <summary>Completes when a shutdown is requested.</summary>
    public Task ShutdownRequested => _shutdown.Task;

    /// <summary>All resources, in the order of the application, replicas by number.</summary>
    public abstract IReadOnlyList<ResourceStatus> Statuses { get; }

    public abstract DateTimeOffset StartedAt { get; }

    /// <summary>The <c>.cluster</c> folder, as an absolute path.</summary>
    public abstract string DataFolderPath { get; }

    /// <summary>The addresses to show to the user, with labels such as <c>Dashboard</c>.</summary>
    public abstract IReadOnlyList<(string Name, string Address)> ExternalEndpoints { get; }

    public abstract LogStore Logs { get; }

    protected abstract bool IsStopping { get; }

    /// <summary>Whether a resource runs to completion. The output of such a resource is shown to the user.</summary>
    public abstract bool IsProgram(string name);

    /// <summary>Sets how many replicas a group has. Returns when the change is accepted.</summary>
    /// <exception cref="RequestRefusedException">There is no such group, or the count is out of range.</exception>
    public abstract void Scale(string group, int count);

    /// <exception cref="RequestRefusedException">There is no such resource, or the application is stopping.</exception>
    public Task StartResourceAsync(string name)
    {
        ThrowIfStopping();
        return Task.WhenAll(Named(name).Select(resource => StartOneAsync(resource.Name)));
    }

    /// <summary>Completes when the resource has exited.</summary>
    /// <exception cref="RequestRefusedException">There is no such resource.</exception>
    public Task StopResourceAsync(string name) => Task.WhenAll(Named(name).Select(resource => StopOneAsync(resource.Name)));

    /// <exception cref="RequestRefusedException">There is no such resource, or the application is stopping.</exception>
    public async Task RestartResourceAsync(string name)
    {
        ThrowIfStopping();
        await StopResourceAsync(name);
        await StartResourceAsync(name);
    }

    /// <summary>Returns the name, if no tag is given or the resource or group still has it.</summary>
    /// <exception cref="RequestRefusedException">It has another tag.</exception>
    public string IfMatch(string name, string? eTag) => eTag is null || eTag == ResourceStatus.ETagOf(Named(name))
        ? name
        : throw new RequestRefusedException(
            412, $"The resource {name} has changed since you saw it, so nothing was done. Check its present state, and decide again.");

    /// <summary>Requests that the application stop, without waiting for it.</summary>
    public void RequestShutdown() => _shutdown.TrySetResult();

    /// <summary>Returns a predicate for the processes that a name refers to: one resource, a group's replicas, or the AppHost.</summary>
    /// <exception cref="RequestRefusedException">There is no such resource.</exception>
    public Func<string, bool> NamesOf(string name) =>
        name == LogStore.AppHost || Named(name)[0].Name == name ? logged => logged == name : logged => IsInGroup(logged, name);

    protected abstract Task StartOneAsync(string name);

    protected abstract Task StopOneAsync(string name);

    protected abstract bool IsInGroup(string name, string group);

    protected List<ResourceStatus> Named(string name) =>
        Statuses.Where(resource => resource.Name == name || resource.Group == name).ToList() is { Count: > 0 } named
            ? named
            : throw new RequestRefusedException(
                404, $"There is no resource '{name}'. There are: {string.Join(", ", Statuses.Select(resource => resource.Name))}.");

    protected void ThrowIfStopping()
    {
        if (IsStopping || _shutdown.Task.IsCompleted)
            throw new RequestRefusedException(409, "The AppHost is stopping. Start it again first.");
    }
}

/// <summary>Thrown when the engine rejects a request.</summary>
/// <param name="statusCode">The HTTP status: 400, 401, 404, 409 or 412.</param>
/// <param name="message">The problem and the remedy.</param>
internal sealed class RequestRefusedException(int statusCode, string message) : Exception(message)
{
    public int StatusCode { get; } = statusCode;
}
