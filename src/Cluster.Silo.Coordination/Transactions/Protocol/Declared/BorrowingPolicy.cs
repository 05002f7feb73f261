namespace Cluster.Silo.Transactions.Protocol;

/// <summary>When a sequencer borrows items, and how many.</summary>
internal sealed record BorrowingSettings
{
    /// <summary>The period over which uses are counted. An item that is unused for a period is returned.</summary>
    public TimeSpan Period { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The number of batches that must use an item within one period before it is borrowed.</summary>
    public int Uses { get; init; } = 10;

    /// <summary>How long borrowing is suspended after an ordinary transaction needs a lent item.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Kept small, because every batch writes all borrowed items.</summary>
    public int MaxItems { get; init; } = 256;

    /// <summary>The maximum size of a borrowed item, including its name and its participant's name.</summary>
    public int MaxItemBytes { get; init; } = 512;
}

/// <summary>
/// Chooses the items that a sequencer borrows and returns. Correctness does not depend on it, because the home's record is authoritative.
/// Not thread-safe.
/// </summary>
internal sealed class BorrowingPolicy(BorrowingSettings settings)
{
    private readonly Dictionary<DeclaredItem, int> _uses = [];
    private readonly HashSet<DeclaredItem> _refused = [];
    private TimeSpan _periodEndsAt = TimeSpan.MinValue;
    private TimeSpan _pausedUntil = TimeSpan.MinValue;
    private long _oldestWaiter;

    public BorrowingSettings Settings => settings;

    /// <summary>While it is false, nothing is borrowed and everything is returned.</summary>
    public bool IsAllowed { get; set; }

    /// <summary>
    /// The borrowed items as of the latest batch. Only a hint: that batch may have aborted, or another sequencer may have written since.
    /// </summary>
    public ICollection<DeclaredItem> Borrowed { get; set; } = [];

    /// <summary>Whether nothing is left to return.</summary>
    public bool IsSettled => Borrowed.Count == 0 || _refused.IsSupersetOf(Borrowed);

    /// <summary>Counts the items of a new batch.</summary>
    public void Use(IEnumerable<DeclaredItem> items)
    {
        foreach (var item in IsAllowed ? items : [])
            _uses[item] = _uses.GetValueOrDefault(item) + 1;
    }

    public bool Fits(DeclaredItem item, byte[]? value) =>
        item.Participant.Length + item.Item.Length + (value?.Length ?? 0) <= settings.MaxItemBytes;

    public bool Wants(DeclaredItem item, TimeSpan now) => MayBorrow(now) && _uses.GetValueOrDefault(item) >= settings.Uses;

    /// <summary>Suspends borrowing, because an ordinary transaction with the given start time waits for a lent item.</summary>
    public void Recall(long startedAt, TimeSpan now)
    {
        _oldestWaiter = Math.Min(startedAt, OldestWaiter(now) ?? long.MaxValue);
        _pausedUntil = now + settings.Pause;
        _refused.Clear();
    }

    /// <summary>The start time of the oldest transaction that recently waited for a lent item.</summary>
    public long? OldestWaiter(TimeSpan now) => now < _pausedUntil ? _oldestWaiter : null;

    /// <summary>Notes that the grain no longer has this state. The value stays in the home's record until the next recall.</summary>
    public void Refuse(DeclaredItem item) => _refused.Add(item);

    /// <summary>The items that are to be returned now.</summary>
    public DeclaredItem[] TakeDue(TimeSpan now)
    {
        var (returnsAll, isPeriodOver) = (!MayBorrow(now), now >= _periodEndsAt);
        DeclaredItem[] due = Borrowed.Count > 0 && (returnsAll || isPeriodOver)
            ? [.. Borrowed.Where(item => (returnsAll || !_uses.ContainsKey(item)) && !_refused.Contains(item))]
            : [];
        if (isPeriodOver)
        {
            _uses.Clear();
            _periodEndsAt = now + settings.Period;
        }

        return due;
    }

    private bool MayBorrow(TimeSpan now) => IsAllowed && now >= _pausedUntil;
}
