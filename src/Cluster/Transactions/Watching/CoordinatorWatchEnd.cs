using Cluster.Transactions.Running;
using Microsoft.Extensions.Hosting;

namespace Cluster.Transactions.Watching;

/// <summary>Reports a client's last transactions to the silos when its host stops.</summary>
internal sealed class CoordinatorWatchEnd(TransactionRunner runner) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => runner.Watch.CloseAsync();
}
