using Microsoft.Extensions.Hosting;

namespace Cluster.Locks.Session;

/// <summary>Releases the process's locks when its host stops, so that waiters need not wait for the lease to expire.</summary>
internal sealed class LockSessionEnd(LockSession session) : IHostedService
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => session.CloseAsync(CloseTimeout, cancellationToken);
}
