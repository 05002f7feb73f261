using Cluster.Transactions.Protocol;

namespace Cluster.Transactions.Watching;

/// <summary>Records a coordinator's events for one attempt. Not thread-safe.</summary>
internal sealed class AttemptRecord(CoordinatorWatch watch, TransactionId id)
{
    private readonly DateTimeOffset _begunAt = watch.Now;
    private DateTimeOffset? _askedAt;
    private AbortCause? _failed;

    /// <summary>Records the start of the commit or, after a failure, of read validation.</summary>
    /// <param name="failed">The cause of the failure, if any.</param>
    public void Asked(AbortCause? failed) => (_askedAt, _failed) = (watch.Now, failed);

    public void Ended(OutcomeEffect outcome, IEnumerable<string> participants)
    {
        // If the code failed, a committed outcome means only that its reads were valid. Nothing takes effect.
        var reported = _failed is not null && outcome.Outcome == TransactionOutcome.Committed
            ? new OutcomeEffect(TransactionOutcome.Aborted, _failed)
            : outcome;
        var events = new List<TransactionEvent> { new() { At = _begunAt, Kind = TransactionEventKind.Begun } };
        if (_askedAt is { } askedAt)
            events.Add(new TransactionEvent { At = askedAt, Kind = TransactionEventKind.Asked });
        events.Add(new TransactionEvent
        {
            At = watch.Now,
            Kind = reported.Outcome switch
            {
                TransactionOutcome.Committed => TransactionEventKind.Committed,
                TransactionOutcome.Aborted => TransactionEventKind.Aborted,
                _ => TransactionEventKind.Unknown,
            },
            Cause = reported.Outcome == TransactionOutcome.Aborted ? ClusterTransactions.Public(reported.Cause) : null,
        });
        watch.Ended(reported, new AttemptReport(id, [.. participants], [.. events]));
    }
}
