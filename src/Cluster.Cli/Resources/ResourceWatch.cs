using Cluster.LocalHosting.Control;

namespace Cluster.Cli.Resources;

/// <summary>Waits for resources to reach a requested state.</summary>
internal static class ResourceWatch
{
    public const int DefaultTimeoutSeconds = 120;

    /// <summary>Watches until <paramref name="isDone"/>, and calls <paramref name="changed"/> for each state change.</summary>
    /// <param name="what">The text that follows "waiting for" in error messages.</param>
    /// <exception cref="CommandFailedException">
    /// The wait timed out and the operation continues (exit code 4), or the AppHost exited (exit code 1).
    /// </exception>
    public static async Task<IReadOnlyList<ResourceStatus>> UntilAsync(
        ControlClient control,
        Func<IReadOnlyList<ResourceStatus>, bool> isDone,
        Action<ResourceStatus> changed,
        string what,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken cancellationToken)
    {
        using var timer = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timer.Token);
        var seen = new Dictionary<string, ResourceState>();
        IReadOnlyList<ResourceStatus> latest = [];
        try
        {
            await foreach (var resources in control.WatchAsync(either.Token))
            {
                latest = resources;
                foreach (var resource in resources)
                {
                    // Do not report resources that were already running.
                    if (seen.GetValueOrDefault(resource.Name, ResourceState.Running) != resource.State)
                        changed(resource);

                    seen[resource.Name] = resource.State;
                }

                if (isDone(resources))
                    return resources;
            }
        }
        catch (OperationCanceledException e) when (!cancellationToken.IsCancellationRequested)
        {
            var pending = latest.Where(r => r.State is not (ResourceState.Running or ResourceState.Exited)).Select(Describe).ToList();
            throw new CommandFailedException(
                ExitCode.Unknown,
                $"Timed out after {timeout.TotalSeconds:0} s waiting for {what}. The operation continues; see 'cluster status --watch'."
                + (pending.Count > 0 ? $" Pending: {string.Join("; ", pending)}." : ""),
                e);
        }

        throw new CommandFailedException(ExitCode.Failed, $"The AppHost exited while the CLI was waiting for {what}.");
    }

    private static string Describe(ResourceStatus resource) =>
        resource.Reason is null ? $"{resource.Name} ({resource.State})" : $"{resource.Name} ({resource.State}: {resource.Reason})";

    /// <summary>Ends the wait if a resource failed to start.</summary>
    /// <exception cref="CommandFailedException">One of them failed to start (exit code 1).</exception>
    public static void ThrowIfAnyFailed(IEnumerable<ResourceStatus> resources)
    {
        if (resources.FirstOrDefault(r => r.State == ResourceState.FailedToStart) is { } failed)
        {
            throw new CommandFailedException(
                ExitCode.Failed,
                $"{failed.Name} failed to start: {failed.Reason?.TrimEnd('.') ?? "no reason given"}. See 'cluster logs {failed.Name}'.");
        }
    }
}
