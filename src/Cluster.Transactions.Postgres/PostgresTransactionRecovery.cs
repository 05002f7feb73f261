using Cluster.Registers;
using Cluster.Registers.Calling;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Npgsql;

namespace Cluster.Transactions.Postgres;

/// <summary>
/// Completes this cluster's orphaned prepared transactions in one database. It commits or rolls back each as decided, and decides to abort
/// if there is no decision. Any number of instances may run concurrently with each other and with the coordinators.
/// </summary>
internal sealed class PostgresTransactionRecovery(
    NpgsqlDataSource source, ClusterRegisters registers, IOptions<PostgresRecoveryOptions> options, TimeProvider time,
    ILogger<PostgresTransactionRecovery> logger) : BackgroundService
{
    private readonly RegisterDecisions _decisions = new(registers);
    private readonly ClusterIdentity _identity = new(registers);
    private readonly Dictionary<PreparedName, long> _since = [];
    private readonly HashSet<PreparedName> _failed = [];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(options.Value.LookEvery, time);
        var isWell = true;
        do
        {
            try
            {
                await PollAsync(stoppingToken).ConfigureAwait(false);
                isWell = true;
            }
            catch (Exception) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure) when (IsExpected(failure, stoppingToken))
            {
                // The database or the cluster is unreachable. Keep polling, and log once per outage.
                if (isWell)
                {
                    logger.RecoveryInterrupted(failure, source.ConnectionString is { Length: > 0 }
                        ? new NpgsqlConnectionStringBuilder(source.ConnectionString).Database ?? ""
                        : "");
                }
                isWell = false;
            }
        }
        while (await WaitAsync(timer, stoppingToken).ConfigureAwait(false));
    }

    /// <summary>Polls once, and completes the transactions that have been prepared for too long.</summary>
    internal async Task PollAsync(CancellationToken cancellationToken)
    {
        var prefix = PreparedName.Prefix(await _identity.GetAsync(cancellationToken).ConfigureAwait(false));
        var names = await PreparedTransactions.ListAsync(source, prefix, cancellationToken).ConfigureAwait(false);
        foreach (var gone in _since.Keys.Except(names).ToArray())
            _since.Remove(gone);
        _failed.IntersectWith(names);
        foreach (var name in names)
        {
            // Measure the age with the local clock, which is not comparable with the server's.
            if (_since.TryAdd(name, time.GetTimestamp()) || time.GetElapsedTime(_since[name]) < options.Value.LeaveFor)
                continue;
            try
            {
                await FinishAsync(name, prefix, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception failure) when (IsExpected(failure, cancellationToken))
            {
                // The other transactions must not keep their locks because of this one.
                if (_failed.Add(name))
                    logger.NotRecovered(failure, name.ToString());
            }
        }
    }

    private static bool IsExpected(Exception failure, CancellationToken stopping) =>
        failure is NpgsqlException or ClusterException or TimeoutException && !stopping.IsCancellationRequested;

    private async Task FinishAsync(PreparedName name, string prefix, CancellationToken cancellationToken)
    {
        var reading = await _decisions.ReadAsync(name.Transaction, cancellationToken).ConfigureAwait(false);
        var isCommitted = reading.IsCommitted;
        if (reading is { IsKnown: true, IsCommitted: null })
        {
            // A decision is deleted only after all participants finish. If the branch is still prepared, there was no decision.
            if (!(await PreparedTransactions.ListAsync(source, prefix, cancellationToken).ConfigureAwait(false)).Contains(name))
                return;
            isCommitted = await _decisions.DecideAsync(name.Transaction, isCommitted: false, cancellationToken).ConfigureAwait(false);
        }

        if (isCommitted is not { } decided)
            return;
        if (await PreparedTransactions.FinishAsync(source.CreateConnection, name, decided, cancellationToken).ConfigureAwait(false))
            logger.Recovered(name.ToString(), decided ? "committed" : "rolled back");
    }

    private static async Task<bool> WaitAsync(PeriodicTimer timer, CancellationToken stopping)
    {
        try
        {
            return await timer.WaitForNextTickAsync(stopping).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
