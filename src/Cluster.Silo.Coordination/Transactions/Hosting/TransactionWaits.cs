using Cluster.Messaging;
using Cluster.Silo.Locks;
using Cluster.Silo.Locks.Deadlocks;
using Cluster.Silo.Transactions.Protocol;
using Cluster.Silo.Transactions.Watching;
using Cluster.Transactions.Calling;
using Cluster.Transactions.Protocol;
using Cluster.Transactions.Running;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>
/// Collects the transactions' lock waits from all silos for the deadlock detector, and breaks deadlocks among transactions alone.
/// Thread-safe.
/// </summary>
internal sealed class TransactionWaits(
    IGrainFactory grains, SiloCalls<ITransactionWatch> silos, TimeProvider time,
    Lazy<TransactionRunner> runner, ILogger<TransactionWaits> logger) : IWaitSource
{
    /// <summary>Deadlock detection ignores shorter waits.</summary>
    public static readonly TimeSpan MinWait = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan MinReportInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ScanTimeout = TimeSpan.FromMilliseconds(300);

    private readonly long _began = time.GetTimestamp();
    private long _reportedAt = long.MinValue;
    private int _scanRequests;

    /// <summary>Notifies the deadlock detector of a long wait on this silo. Notifications are rate-limited.</summary>
    public void Suspect()
    {
        var (now, reportedAt) = (time.GetElapsedTime(_began).Ticks, Volatile.Read(ref _reportedAt));
        if (reportedAt != long.MinValue && now - reportedAt < MinReportInterval.Ticks)
            return;
        if (Interlocked.CompareExchange(ref _reportedAt, now, reportedAt) == reportedAt)
            grains.GetGrain<IDeadlockDetectorGrain>(0).SuspectTransactionsAsync().Ignore();
    }

    /// <summary>Looks for cycles of waits among transactions, and aborts one in each. Requests during a scan share the next one.</summary>
    public void BreakCycles()
    {
        if (Interlocked.Increment(ref _scanRequests) == 1)
            HostWork.Queue(this, static waits => waits.ScanAsync().Ignore());
    }

    public async Task<IEnumerable<GraphEntry>> CollectAsync(TimeSpan timeout) => (await ListAsync(timeout)).SelectMany(GraphEntry.Of);

    public async Task<IReadOnlySet<TransactionId>> FindRunningAsync(IEnumerable<TransactionOrigin> attempts, TimeSpan timeout)
    {
        var running = await Task.WhenAll(attempts.GroupBy(attempt => (attempt.Route, attempt.Client)).Select(async ofClient =>
        {
            var ids = ofClient.Select(attempt => attempt.Id).ToArray();
            var answers = await AskAsync(
                grains.GetGrain<ITransactionPeer>(GrainId.Parse(ofClient.Key.Route, null)).AreRunningAsync(ids),
                ofClient.Key.Client,
                timeout);
            return answers is null ? [] : ids.Where((_, i) => answers[i]);
        }));
        return running.SelectMany(ids => ids).ToHashSet();
    }

    private async Task<List<ParticipantWaits>> ListAsync(TimeSpan timeout)
    {
        var waits = await Task.WhenAll(
            silos.ActiveMembers.Select(member => AskAsync(silos.At(member.SiloAddress).WaitsAsync(MinWait), member.Name, timeout)));
        return [.. waits.OfType<ParticipantWaits[]>().SelectMany(ofSilo => ofSilo)];
    }

    /// <summary>The silos answer at different times, so a cycle may have ended. Aborting an unprepared session is safe anyway.</summary>
    private async Task ScanAsync()
    {
        try
        {
            var waits = await ListAsync(ScanTimeout);
            var victims = WaitCycles.FindVictims(waits.SelectMany(participant => participant.Items));
            foreach (var (participant, items) in waits)
            {
                var contenders = items.SelectMany(item => item.Holders.Concat(item.Waiters));
                foreach (var victim in contenders.Where(contender => victims.Contains(contender.Transaction.Id)))
                    runner.Value.Messenger.Send(participant, null, new AbandonRequest(victim.Transaction.Id, victim.Session));
            }

            await Task.Delay(MinWait, time);
        }
        finally
        {
            if (Interlocked.Exchange(ref _scanRequests, 0) > 1)
                BreakCycles();
        }
    }

    private Task<TAnswer?> AskAsync<TAnswer>(Task<TAnswer> asked, string whom, TimeSpan timeout)
        where TAnswer : class => asked.OrNullAfterAsync(timeout, time, failure => logger.NotAsked(failure, whom));
}
