using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>
/// Retries one batch until it commits, keeping its wound-wait age. An attempt locks and reads the batch's items, then the callers' stored
/// results. It runs the transactions in memory and commits the final values.
/// </summary>
/// <param name="batch">The batch.</param>
/// <param name="id">The transaction, before its first attempt.</param>
/// <param name="borrowing">Determines which items need no lock at their participants.</param>
internal sealed class BatchRun(DeclaredBatch batch, TransactionId id, BorrowingPolicy borrowing)
{
    private readonly Dictionary<int, DeclaredItem> _reading = [];
    private readonly Dictionary<DeclaredItem, byte[]?> _values = [];
    private BatchLoans? _loans;
    private bool _locksAll = batch.IsReturn;
    private bool _isAtHome;

    public DeclaredBatch Batch { get; private set; } = batch;

    public TransactionId Id { get; private set; } = id;

    /// <summary>The coordinator of the current attempt, or null between attempts.</summary>
    public TransactionCoordinator? Coordinator { get; private set; }

    /// <summary>The participants whose items are locked first. Empty unless the run was set aside.</summary>
    public IReadOnlyCollection<string> Blocked { get; private set; } = [];

    /// <summary>Whether the run was set aside after a long wait, so that later batches can overtake it.</summary>
    public bool IsAside { get; set; }

    /// <summary>The results to send to the callers after the commit.</summary>
    public IReadOnlyList<DeclaredResult> Results { get; private set; } = [];

    public TimeSpan BeganAt { get; private set; }

    public TimeSpan RetryAt { get; private set; }

    /// <summary>Whether the attempt is still waiting to lock its transactions' items.</summary>
    public bool IsReading => Coordinator is not null && _reading.Count > 0 && !_isAtHome;

    /// <summary>The participants with outstanding reads.</summary>
    public IReadOnlyCollection<string> Awaited => _reading.Values.Select(item => item.Participant).ToHashSet(StringComparer.Ordinal);

    /// <summary>Sets the run aside. It then locks items at the blocked participants first, so it holds no others while waiting.</summary>
    public void WaitFirstFor(IReadOnlyCollection<string> blocked) => (Blocked, IsAside) = (blocked, true);

    /// <summary>Replaces the batch with a smaller one. Call only between attempts.</summary>
    public void Reduce(DeclaredBatch fewer) => Batch = fewer;

    public void Begin(CoordinatorSettings settings, CoordinatorRules? rules, TimeSpan now)
    {
        // Under wound-wait a transaction may only wait for older ones. So a return is made older than those that wait for it.
        var startedAt = Batch.IsReturn && Batch.Rules.ReturnsInheritAge && borrowing.OldestWaiter(now) is { } waiter
            ? Math.Min(Id.StartedAt, waiter - 1)
            : Id.StartedAt;
        Id = Id with { StartedAt = startedAt, Attempt = Id.Attempt + 1 };
        _loans = new BatchLoans(borrowing, _locksAll ? [] : Batch.Items.Where(borrowing.Borrowed.Contains).ToHashSet(), Batch.Rules);
        _isAtHome = false;
        Coordinator = new TransactionCoordinator(Id, DecisionRule.ByVotes, settings, now, rules);
        BeganAt = now;
        _reading.Clear();
        _values.Clear();
        ReadNext();
    }

    /// <summary>Records that an item was read under its lock.</summary>
    /// <returns>True when all items and the callers' stored results have been read.</returns>
    public bool Read(OperationDoneEffect done, TimeSpan now)
    {
        if (!_reading.Remove(done.Operation, out var item))
            return false;
        _values[item] = done.Value;
        if (_isAtHome)
            return _reading.Count == 0;
        _loans!.Read(item, done.Value, now);
        if (_reading.Count == 0)
            ReadNext();
        return false;
    }

    /// <summary>Runs the transactions and starts the commit.</summary>
    public void Execute(IReadOnlyDictionary<long, DeclaredAcknowledgement> acknowledged, TimeSpan now)
    {
        if (Run(acknowledged, now) is not { } writes)
        {
            _locksAll = true;
            Coordinator!.Abort();
            return;
        }

        foreach (var (item, value) in writes)
            Coordinator!.Write(item.Participant, item.Item, value);
        Coordinator!.Commit();
    }

    /// <summary>Ends the current attempt and returns its coordinator.</summary>
    public TransactionCoordinator End(TimeSpan retryAt)
    {
        var ended = Coordinator!;
        (Coordinator, RetryAt) = (null, retryAt);
        return ended;
    }

    /// <summary>Returns the writes, or null if the attempt skipped an item that it should have locked.</summary>
    private Dictionary<DeclaredItem, byte[]?>? Run(IReadOnlyDictionary<long, DeclaredAcknowledgement> acknowledged, TimeSpan now)
    {
        var hasLoans = _values.TryGetValue(Batch.Borrowed, out var borrowed);
        if (hasLoans && !_loans!.TryFill(borrowed, _values))
            return null;
        (var writes, Results) = Batch.Run(_values, acknowledged, now);
        return !hasLoans || _loans!.TrySettle(Batch.Borrowed, _values, writes) ? writes : null;
    }

    /// <summary>Locks the stored results last. Every batch needs them, so holding them while waiting would block all batches.</summary>
    private void ReadNext()
    {
        var missing = Batch.Items.Where(item => !_loans!.Skipped.Contains(item) && !_values.ContainsKey(item)).ToList();
        if (missing.Exists(item => Blocked.Contains(item.Participant)))
            missing.RemoveAll(item => !Blocked.Contains(item.Participant));
        _isAtHome = missing.Count == 0;
        if (_isAtHome)
            missing = _loans!.IsNeeded || Batch.IsReturn ? [Batch.Home, Batch.Borrowed] : [Batch.Home];
        foreach (var item in missing)
            _reading.Add(Coordinator!.Operate(item.Participant, item.Item, Access.ReadForUpdate, canBorrow: true), item);
    }
}
