using Cluster.LocalHosting.Processes;

namespace Cluster.LocalHosting.Supervision;

/// <summary>Defines how a supervisor starts, checks and stops a resource.</summary>
internal abstract class ResourceDriver : IAsyncDisposable
{
    /// <summary>As in <see cref="Control.ResourceStatus.Type"/>.</summary>
    public abstract string Type { get; }

    /// <summary>A one-line description of the implementation.</summary>
    public abstract string Source { get; }

    public virtual IReadOnlyList<string> Endpoints => [];

    /// <summary>True for a one-shot program, which is not restarted when it fails.</summary>
    public virtual bool RunsToCompletion => false;

    public virtual int StopSignal => Signals.Terminate;

    /// <summary>How long a graceful stop may take; silos drain within 30 s.</summary>
    public virtual TimeSpan StopTimeout => TimeSpan.FromSeconds(35);

    /// <summary>Prepares for a start. Returns the process to start, or null if the resource has none.</summary>
    /// <exception cref="CannotStartException">The resource cannot start, and a retry would not help.</exception>
    public virtual Task<ProcessSpec?> PrepareAsync(CancellationToken cancellationToken) => Task.FromResult<ProcessSpec?>(null);

    /// <summary>Checks once; a resource that cannot be reached is unhealthy, not an error.</summary>
    public abstract Task<HealthReport> CheckAsync(CancellationToken cancellationToken);

    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;
}

/// <summary>The result of a health check. A degraded resource counts as healthy, and has a reason.</summary>
internal sealed record HealthReport(bool IsHealthy, string? Reason)
{
    public static HealthReport Healthy { get; } = new(true, null);

    public static HealthReport Unhealthy(string reason) => new(false, reason);
}
