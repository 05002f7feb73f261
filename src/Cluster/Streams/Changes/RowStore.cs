using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>The tables of one operator on one silo. An epoch stores their changes, and each row belongs to the group of its key.</summary>
internal sealed class RowStore
{
    private static readonly long MaxBytes = Math.Min(1L << 30, MemoryShares.Current.Held);

    /// <summary>About how much memory a row takes beyond its bytes.</summary>
    private const int RowOverhead = 100;

    private readonly List<StoredRows> _tables = [];

    public long Count => _tables.Sum(table => table.Count);

    /// <summary>A further remedy for too many rows.</summary>
    public string Advice { get; init; } = "";

    /// <summary>The changes since the last epoch; null while the state is loaded.</summary>
    public RowWriter? Journal { get; private set; } = new();

    /// <summary>Adds a table. Stored rows name their table by the order of these calls.</summary>
    /// <param name="expires">Whether each row begins with the time after which it is due.</param>
    /// <param name="holdsChanges">Whether counts may be negative.</param>
    public StoredRows NewTable(bool expires = false, bool holdsChanges = false)
    {
        _tables.Add(new StoredRows(this, _tables.Count, expires, holdsChanges));
        return _tables[^1];
    }

    public void Load(byte[] stored, Func<int, bool> isOwn)
    {
        Journal = null;
        foreach (var (table, row) in CountedRow.ReadAll(stored).Where(one => isOwn(KeyGroups.Of(one.Row.Key))))
            _tables[table].Add(row);

        Journal = new();
        ThrowIfTooLarge();
    }

    public byte[] Seal(bool isWhole)
    {
        ThrowIfTooLarge();
        var to = isWhole ? new RowWriter() : Journal!;
        foreach (var (number, table) in isWhole ? _tables.Index() : [])
        {
            foreach (var row in table.All)
                row.Write(to, number);
        }

        Journal = new();
        return to.Written.ToArray();
    }

    public void ThrowIfTooLarge()
    {
        if (_tables.Sum(table => table.Bytes + (table.Count * RowOverhead)) > MaxBytes)
        {
            throw new MemoryExceededException($"It keeps more than {MaxBytes >> 20:N0} MiB of rows on one silo. "
                + $"Add silos or memory and start it again, or let it keep fewer rows or columns.{Advice}");
        }
    }
}

/// <summary>A table of a <see cref="RowStore"/>.</summary>
internal sealed class StoredRows(RowStore store, int number, bool expires, bool holdsChanges) : RowTable
{
    private const int MinQueueLength = 1024;

    /// <summary>Includes rows that were removed before their time.</summary>
    private PriorityQueue<CountedRow, long> _due = new();

    public override long Add(CountedRow change)
    {
        var count = base.Add(change);
        if (count < 0 && !holdsChanges)
        {
            throw new ClusterException("The stream cannot remove a row that it never added. One of its functions gives different "
                + "results for the same row, or has changed in an upgrade. Delete the stream, and create it again.");
        }

        if (store.Journal is { } journal)
            change.Write(journal, number);

        if (expires && _due.Count > (2 * Count) + MinQueueLength)
            _due = new(All.Select(row => (row, TextValues.TimeOf(row.Row))));
        else if (expires && count == change.Count)
            _due.Enqueue(change, TextValues.TimeOf(change.Row));

        return count;
    }

    public bool HasDue(long now) => _due.TryPeek(out _, out var time) && time < now;

    /// <summary>Yields the rows whose time is before a given one. The caller must remove each of them.</summary>
    public IEnumerable<CountedRow> FindDue(long now)
    {
        while (HasDue(now))
        {
            var row = _due.Dequeue();
            if (CountOf(row.Key, row.Row) is > 0 and var count)
                yield return row with { Count = count };
        }
    }
}
