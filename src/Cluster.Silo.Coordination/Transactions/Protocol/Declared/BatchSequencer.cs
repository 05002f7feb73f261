using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>
/// Orders declared transactions and commits each batch as one transaction. It locks and reads the items concurrently, runs the transactions
/// sequentially in memory, and writes the final values. Requests that arrive meanwhile form the next batch. Transactions that are blocked
/// for long move to separate batches, which others overtake. The sequencer has no durable state: after a crash, callers retry at any
/// sequencer, and the results stored with each commit identify duplicates. It borrows the items that most batches use
/// (<see cref="BatchLoans"/>). Not thread-safe.
/// </summary>
/// <param name="id">The coordinator ID, which is never reused.</param>
/// <param name="home">The participant that stores the callers' results. All sequencers that a caller may use must share it.</param>
/// <param name="settings">The batching settings.</param>
/// <param name="rules">The protocol rules, which the simulation overrides to plant faults.</param>
/// <param name="coordinatorRules">The corresponding rules for the batches' coordinators.</param>
/// <param name="watch">Observes batches for diagnostics.</param>
internal sealed class BatchSequencer(
    long id, string home, BatchSequencerSettings settings, DeclaredRules? rules = null, CoordinatorRules? coordinatorRules = null,
    IBatchWatch? watch = null)
{
    /// <summary>Dropping cached acknowledgments is safe: callers resend them, or they are already stored with the results.</summary>
    private const int MaxAcknowledged = 10_000;

    private readonly DeclaredRules _rules = rules ?? DeclaredRules.Standard;
    private readonly List<DeclaredRequest> _waiting = [];
    private readonly HashSet<(long Session, long Number)> _known = [];
    private readonly Dictionary<long, DeclaredAcknowledgement> _acknowledged = [];
    private readonly List<CoordinatorEffect> _effects = [];
    private readonly List<DeclaredResult> _answers = [];
    private readonly List<TransactionCoordinator> _finishing = [];
    private readonly List<BatchRun> _runs = [];
    private readonly BorrowingPolicy _borrowing = new(settings.Borrowing);
    private long _batches;
    private int _expected;

    /// <summary>Whether no work is pending for callers or participants.</summary>
    public bool IsIdle => !HasBatchWork && _borrowing.IsSettled;

    private bool HasBatchWork => _waiting.Count > 0 || _runs.Count > 0 || _finishing.Count > 0;

    /// <summary>If it is false, the sequencer borrows nothing and returns what it has.</summary>
    public bool MayBorrow
    {
        get => _borrowing.IsAllowed;
        init => _borrowing.IsAllowed = value;
    }

    /// <summary>When the sequencer stops waiting for more requests for the next batch. The host must tick it at this time.</summary>
    public TimeSpan GathersUntil { get; private set; } = TimeSpan.MinValue;

    /// <summary>Accepts a caller's requests and its acknowledgment of earlier results.</summary>
    public void Submit(IEnumerable<DeclaredRequest> requests, long session, DeclaredAcknowledgement acknowledgement, TimeSpan now)
    {
        if (_acknowledged.Count > MaxAcknowledged)
            _acknowledged.Clear();
        if (session != 0)
            _acknowledged[session] = _acknowledged.TryGetValue(session, out var known) ? known.With(acknowledgement) : acknowledgement;
        _waiting.AddRange(requests.Where(request => _known.Add(request.Key)));
        Continue(now);
    }

    public void Receive(ParticipantReply reply, TimeSpan now) => Receive([reply], now);

    /// <summary>Handles replies that arrived together.</summary>
    public void Receive(IReadOnlyList<ParticipantReply> replies, TimeSpan now)
    {
        foreach (var reply in replies)
        {
            Receive(reply);

            // Process each reply's effects before the next reply, since one may end the attempt that another would continue.
            Follow(now);
        }

        Continue(now);
    }

    /// <summary>Fails the transactions that declare a permanently unreadable item, and restarts the batch without them.</summary>
    public void Refuse(TransactionId transaction, DeclaredItem item, byte[] why, TimeSpan now)
    {
        if (_runs.Find(run => run.Coordinator?.Id == transaction) is not { IsReading: true } run)
            return;
        var refused = run.Batch.Requests.Where(request => request.Transaction?.Items.Contains(item) == true).ToList();
        if (run.Batch.IsReturn)
            _borrowing.Refuse(item);
        else
            _waiting.AddRange(refused.Select(request => request with { Transaction = new ImpossibleTransaction(why) }));
        Without(run, refused, now);
        Continue(now);
    }

    /// <summary>
    /// Returns all borrowed items, whichever sequencer borrowed them, because a transaction with the given start time waits for one.
    /// </summary>
    public void Recall(long startedAt, TimeSpan now)
    {
        _borrowing.Recall(startedAt, now);
        foreach (var run in _runs.Where(run => run.Batch.IsReturn && run.Id.StartedAt >= startedAt))
            run.Coordinator?.Abort();
        StartReturn(now);
        if (!_runs.Exists(run => run.Batch.IsReturn && !run.IsAside))
            _runs.Add(RunOf([], now));
        Continue(now);
    }

    /// <summary>Handles timeouts and retries. Call periodically.</summary>
    public void Tick(TimeSpan now)
    {
        foreach (var finishing in _finishing)
            finishing.Tick(now);
        foreach (var run in _runs.ToArray())
        {
            run.Coordinator?.Tick(now);
            if (run.IsReading && now - run.BeganAt >= settings.SplitAfter)
                SplitBlocked(run, now);
        }

        Continue(now);
    }

    /// <summary>Prepares for shutdown: aborts the batches that have not started to commit, which releases their locks.</summary>
    public void Retire(TimeSpan now)
    {
        _waiting.Clear();
        _borrowing.Borrowed = [];
        foreach (var run in _runs)
            run.Coordinator?.Abort();
        _runs.RemoveAll(run =>
        {
            if (run.Coordinator is not null)
                _finishing.Add(run.Coordinator);
            return true;
        });
        Continue(now);
    }

    /// <summary>Removes and returns the messages to send.</summary>
    public IReadOnlyList<CoordinatorEffect> TakeEffects() => Take(_effects);

    /// <summary>Removes and returns the results to send to callers.</summary>
    public IReadOnlyList<DeclaredResult> TakeAnswers() => Take(_answers);

    private static T[] Take<T>(List<T> list)
    {
        if (list.Count == 0)
            return [];
        T[] taken = [.. list];
        list.Clear();
        return taken;
    }

    private void Receive(ParticipantReply reply)
    {
        if (_runs.Find(run => run.Coordinator?.Id == reply.Transaction) is { } running)
            running.Coordinator!.Receive(reply);
        else if (_finishing.Find(finishing => finishing.Id == reply.Transaction) is { } finishing)
            finishing.Receive(reply);
        else if (TransactionCoordinator.Stray(reply) is { } abandon)
            _effects.Add(abandon);
    }

    private void Continue(TimeSpan now)
    {
        Follow(now);
        StartReturn(now);
        var isGathered = _waiting.Count > 0 && (_waiting.Count >= _expected || now >= GathersUntil);
        if (isGathered && _runs.TrueForAll(run => run.IsAside))
            StartNext(now);
        foreach (var run in _runs.Where(run => run.Coordinator is null && now >= run.RetryAt).ToArray())
            Try(run, now);
        Follow(now);
    }

    private void StartNext(TimeSpan now)
    {
        // Defer requests that need a participant at which an earlier batch is blocked, since they would block too.
        var blocked = _runs.SelectMany(run => run.Blocked).ToHashSet(StringComparer.Ordinal);
        List<DeclaredRequest> next = [], later = [];
        foreach (var request in _waiting)
        {
            var waits = next.Count == settings.MaxBatch
                || (blocked.Count > 0 && request.Transaction?.Items.Any(item => blocked.Contains(item.Participant)) == true);
            (waits ? later : next).Add(request);
        }

        if (next.Count == 0)
            return;
        _waiting.Clear();
        _waiting.AddRange(later);
        _runs.Add(RunOf(next, now));
        _borrowing.Use(_runs[^1].Batch.Items);
    }

    /// <summary>A return is a batch of its own, so that it never waits with callers' transactions.</summary>
    private void StartReturn(TimeSpan now)
    {
        if (_borrowing.TakeDue(now) is not { Length: > 0 } due)
            return;
        var returns = due.Except(_runs.Where(run => run.Batch.IsReturn).SelectMany(run => run.Batch.Items))
            .Select(DeclaredRequest.Returning).ToList();
        if (returns.Count > 0)
            _runs.Add(RunOf(returns, now));
    }

    private DeclaredBatch BatchOf(IReadOnlyList<DeclaredRequest> requests) => new(home, requests, settings, _rules);

    private BatchRun RunOf(IReadOnlyList<DeclaredRequest> requests, TimeSpan now) =>
        new(BatchOf(requests), new TransactionId(now.Ticks, id, ++_batches, 0), _borrowing);

    /// <summary>Starts an attempt with the transactions in the same order. The batch keeps its age, so it eventually wins.</summary>
    private void Try(BatchRun run, TimeSpan now)
    {
        if (run.Batch.Requests.Any(request => !IsOpen(request)))
        {
            // The callers no longer wait for these requests, so drop them whether or not they have already run.
            var open = run.Batch.Requests.Where(IsOpen).ToList();
            _known.ExceptWith(run.Batch.Requests.Where(request => !IsOpen(request)).Select(request => request.Key));
            if (open.Count == 0)
            {
                _runs.Remove(run);
                return;
            }

            run.Reduce(BatchOf(open));
        }

        run.Begin(settings.Coordinator, coordinatorRules, now);
    }

    private bool IsOpen(DeclaredRequest request) =>
        request.Transaction is null || !_acknowledged.TryGetValue(request.Session, out var acknowledged)
            || acknowledged.IsOpen(request.Number);

    /// <summary>Splits a blocked batch, so that the transactions that do not need the slow participants can proceed.</summary>
    private void SplitBlocked(BatchRun run, TimeSpan now)
    {
        if (run.IsAside && !run.Batch.IsReturn)
            return;
        var awaited = run.Awaited;
        var slow = run.Batch.Requests.Where(request => request.Transaction?.Items.Any(item => awaited.Contains(item.Participant)) == true)
            .ToList();

        // A return has no caller to abandon it. Keep splitting it, so that only an unresponsive participant's items stay lent.
        if (run.IsAside && slow.Count == run.Batch.Requests.Count)
            return;
        Without(run, slow, now);
        var aside = RunOf(slow, now);
        aside.WaitFirstFor(awaited);
        _runs.Add(aside);
    }

    /// <summary>Restarts a batch without the given requests.</summary>
    private void Without(BatchRun run, IReadOnlyCollection<DeclaredRequest> gone, TimeSpan now)
    {
        run.Coordinator!.Abort();
        _finishing.Add(run.End(now));
        var left = run.Batch.Requests.Except(gone).ToList();
        if (left.Count == 0)
            _runs.Remove(run);
        else
            run.Reduce(BatchOf(left));
    }

    private void Follow(TimeSpan now)
    {
        for (var moved = true; moved;)
        {
            moved = false;
            foreach (var run in _runs.ToArray())
            {
                while (run.Coordinator?.TakeEffects() is { Count: > 0 } effects)
                {
                    moved = true;
                    foreach (var effect in effects)
                        Follow(run, effect, now);
                }
            }
        }

        foreach (var finishing in _finishing)
            _effects.AddRange(finishing.TakeEffects().Where(effect => effect is SendEffect));
        _finishing.RemoveAll(finishing => finishing.IsOver);
    }

    private void Follow(BatchRun run, CoordinatorEffect effect, TimeSpan now)
    {
        switch (effect)
        {
            case OperationDoneEffect done:
                if (run.Read(done, now))
                {
                    run.Execute(_acknowledged, now);
                    if (!_rules.AnswersWhenCommitted)
                        _answers.AddRange(run.Results);
                }

                break;
            case OutcomeEffect outcome:
                watch?.Ended(
                    run.Id, run.Batch.IsReturn ? 0 : run.Batch.Requests.Count,
                    run.Batch.Items.Select(item => item.Participant).ToHashSet(StringComparer.Ordinal), run.BeganAt, outcome);
                End(run, outcome.Outcome, now);
                break;
            default:
                _effects.Add(effect);
                break;
        }
    }

    private void End(BatchRun run, TransactionOutcome outcome, TimeSpan now)
    {
        // An aborted or unknown attempt is safe to retry: the stored results show which requests have already committed.
        _finishing.Add(run.End(now + (settings.RetryAfter * Math.Min(10, run.Id.Attempt))));
        if (outcome != TransactionOutcome.Committed)
            return;
        _runs.Remove(run);
        if (run.Batch.IsReturn)
            return;
        (_expected, GathersUntil) = (Math.Min(_waiting.Count + run.Results.Count, settings.MaxBatch), now + settings.GatherFor);
        _answers.AddRange(run.Results);
        _known.ExceptWith(run.Batch.Requests.Select(request => request.Key));
    }
}
