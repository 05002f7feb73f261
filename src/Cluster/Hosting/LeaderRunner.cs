using Cluster.Locks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting;

/// <summary>Campaigns for as long as the host runs, and runs a service during each term.</summary>
internal sealed class LeaderRunner<TService>(
    string election, ClusterClient cluster, IServiceScopeFactory scopes, ILogger<TService> logger) : BackgroundService
    where TService : BackgroundService
{
    private readonly ClusterLeaderElection _election = cluster.Locks.LeaderElection(election);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            var leadership = await _election.CampaignAsync(cancellationToken: stoppingToken).ConfigureAwait(false);
            await using var resigning = leadership.ConfigureAwait(false);
            logger.Elected(election, leadership.Term);
            using var term = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, leadership.Lost);
            try
            {
                await RunAsync(leadership, term.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (term.IsCancellationRequested)
            {
                // This is how a service ends with its term.
            }

            if (!stoppingToken.IsCancellationRequested)
                logger.Deposed(election, leadership.Term);
        }
    }

    /// <summary>Returns when the term is over and the service has ended, so that a host never has two instances.</summary>
    private async Task RunAsync(Leadership leadership, CancellationToken term)
    {
        var scope = scopes.CreateAsyncScope();
        await using var disposing = scope.ConfigureAwait(false);
        scope.ServiceProvider.GetRequiredService<LeaderTerm>().Leadership = leadership;
        using var service = ActivatorUtilities.CreateInstance<TService>(scope.ServiceProvider);
        await service.StartAsync(term).ConfigureAwait(false);
        var running = service.ExecuteTask ?? Task.CompletedTask;
        await running.WaitAsync(term).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (running.IsCompletedSuccessfully)
            await Task.Delay(Timeout.Infinite, term).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await service.StopAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            await running.ConfigureAwait(false);
        }
        catch (LeaseLostException) when (!leadership.IsLeader)
        {
            // The service may notice the loss before its token is canceled.
        }
    }
}
