namespace Cluster.Silo.Transactions.Protocol;

/// <summary>When a sequencer borrows items, and how many.</summary>
internal sealed record BorrowingSettings
{
    /// <summary>Uses are counted for so long. An item that had none is returned.</summary>
    public TimeSpan Period { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>An item is borrowed when so many batches of one period have used it.</summary>
    public int Uses { get; init; } = 10;

    /// <summary>How long nothing is borrowed after an ordinary transaction needed a lent item.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Every batch writes all borrowed items, so they are few.</summary>
    public int MaxItems { get; init; } = 256;

    /// <summary>The largest item that is borrowed: its value and its names.</summary>
    public int MaxItemBytes { get; init; } = 512;
}

/// <summary>
/// Chooses the items that a sequencer borrows and returns. No outcome rests on it: the home's record says what is borrowed. Not safe for
/// concurrent calls.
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
    /// What the latest batch left borrowed. That batch may have been aborted, and another sequencer may have written since.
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

    /// <summary>An ordinary transaction that started at that time waits for a lent item.</summary>
    public void Recall(long startedAt, TimeSpan now)
    {
        _oldestWaiter = Math.Min(startedAt, OldestWaiter(now) ?? long.MaxValue);
        _pausedUntil = now + settings.Pause;
        _refused.Clear();
    }

    /// <summary>When the oldest transaction started that has lately waited for a lent item.</summary>
    public long? OldestWaiter(TimeSpan now) => now < _pausedUntil ? _oldestWaiter : null;

    /// <summary>The item's grain has no such state any more. The value stays in the home's record until the next recall.</summary>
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
