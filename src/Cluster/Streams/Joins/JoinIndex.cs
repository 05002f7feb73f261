using System.Runtime.InteropServices;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Finds rows by key and time. Each operation is logarithmic in the rows of its key, in whatever order they arrive.</summary>
internal sealed class JoinIndex
{
    private static readonly Comparer<JoinRow> ByTime = Comparer<JoinRow>.Create((x, y) => (x.Time, x.Id).CompareTo((y.Time, y.Id)));
    private readonly Dictionary<byte[], SortedSet<JoinRow>> _rows = new(KeyComparer.Instance);

    public IEnumerable<JoinRow> All => _rows.Values.SelectMany(rows => rows);

    public void Add(JoinRow row) => (CollectionsMarshal.GetValueRefOrAddDefault(_rows, row.Key, out _) ??= new(ByTime)).Add(row);

    public void Remove(JoinRow row)
    {
        var rows = _rows[row.Key];
        if (rows.Remove(row) && rows.Count == 0)
            _rows.Remove(row.Key);
    }

    public JoinRow? First(byte[] key) => _rows.GetValueOrDefault(key)?.Min;

    /// <summary>The last row of a key at or before a time.</summary>
    public JoinRow? Last(byte[] key, long time) => Range(key, long.MinValue, time)?.Max;

    /// <summary>The rows of a key between two times, inclusive.</summary>
    public IEnumerable<JoinRow> Between(byte[] key, long from, long to) => Range(key, from, to) ?? Enumerable.Empty<JoinRow>();

    private static JoinRow Bound(long time, long id) => new(default, [], time, default, []) { Id = id };

    private SortedSet<JoinRow>? Range(byte[] key, long from, long to) =>
        _rows.TryGetValue(key, out var rows) && (rows.Min!.Time < from || rows.Max!.Time > to)
            ? rows.GetViewBetween(Bound(from, long.MinValue), Bound(to, long.MaxValue))
            : rows;
}
