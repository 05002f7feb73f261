using System.Runtime.InteropServices;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>A row under its key, with the number of its copies. In a list of changes, a negative number removes copies.</summary>
internal readonly record struct CountedRow(byte[] Key, byte[] Row, long Count)
{
    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public static IEnumerable<(int Table, CountedRow Row)> ReadAll(byte[] block)
    {
        for (var from = RowReader.Over(block); !from.IsAtEnd;)
        {
            var (table, key, row) = (from.ReadCount(), from.Read(from.ReadCount()).ToArray(), from.Read(from.ReadCount()).ToArray());
            var zigzag = from.ReadWord(from.ReadByte());
            yield return (table, new(key, row, (long)(zigzag >> 1) ^ -(long)(zigzag & 1)));
        }
    }

    /// <summary>A short key for a row that has none.</summary>
    public static byte[] HashOf(ReadOnlySpan<byte> row) => BitConverter.GetBytes(KeyGroups.Hash(row));

    public CountedRow Negate() => this with { Count = -Count };

    public void Write(RowWriter to, int table)
    {
        to.WriteCount(table);
        to.WriteCount(Key.Length);
        to.Write(Key);
        to.WriteCount(Row.Length);
        to.Write(Row);
        to.WriteNumber((ulong)((Count << 1) ^ (Count >> 63)));
    }
}

/// <summary>A multiset of rows, indexed by key. Adding and removing the same row leaves nothing. Not thread-safe.</summary>
internal class RowTable
{
    private readonly Dictionary<byte[], Bag> _keys = new(KeyComparer.Instance);

    /// <summary>The number of different rows.</summary>
    public long Count { get; private set; }

    /// <summary>Their size, with their keys.</summary>
    public long Bytes { get; private set; }

    public IEnumerable<byte[]> Keys => _keys.Keys;

    public IEnumerable<CountedRow> All
    {
        get
        {
            foreach (var (key, bag) in _keys)
            {
                if (bag.Many is null)
                {
                    yield return new(key, bag.Only!, bag.Count);
                    continue;
                }

                foreach (var (row, count) in bag.Many)
                    yield return new(key, row, count);
            }
        }
    }

    public bool Contains(byte[] key) => _keys.ContainsKey(key);

    /// <summary>Returns a copy of a key's rows.</summary>
    public CountedRow[] Of(byte[] key) => _keys.TryGetValue(key, out var bag) ? bag.Rows(key) : [];

    public long CountOf(byte[] key, byte[] row) => !_keys.TryGetValue(key, out var bag) ? 0
        : bag.Many?.GetValueOrDefault(row) ?? (bag.Only.AsSpan().SequenceEqual(row) ? bag.Count : 0);

    /// <summary>Returns the row's new count.</summary>
    public virtual long Add(CountedRow change)
    {
        var (key, row, count) = change;
        ref var bag = ref CollectionsMarshal.GetValueRefOrAddDefault(_keys, key, out var exists);
        if (!exists)
            bag.Only = row;
        else if (bag.Only is { } only && !only.AsSpan().SequenceEqual(row))
            bag = new Bag { Many = new(KeyComparer.Instance) { [only] = bag.Count } };

        ref var total = ref bag.Many is null ? ref bag.Count : ref CollectionsMarshal.GetValueRefOrAddDefault(bag.Many, row, out _);
        var now = total += count;
        var growth = (now == 0 ? 0 : 1) - (now == count ? 0 : 1);
        (Count, Bytes) = (Count + growth, Bytes + (growth * (key.Length + row.Length)));
        if (now == 0 && (bag.Many is null || (bag.Many.Remove(row) && bag.Many.Count == 0)))
            _keys.Remove(key);

        return now;
    }

    public void AddAll(IEnumerable<CountedRow> changes, int sign = 1)
    {
        foreach (var change in changes)
            Add(sign > 0 ? change : change.Negate());
    }

    /// <summary>Removes and returns the rows of a key, or all rows.</summary>
    public CountedRow[] Take(byte[]? key = null)
    {
        var rows = key is null ? [.. All] : Of(key);
        AddAll(rows, -1);
        if (key is null)
            _keys.TrimExcess();

        return rows;
    }

    /// <summary>Most keys have one row, which needs no dictionary.</summary>
    private struct Bag
    {
        public byte[]? Only;
        public long Count;
        public Dictionary<byte[], long>? Many;

        public readonly CountedRow[] Rows(byte[] key) =>
            Many is null ? [new(key, Only!, Count)] : [.. Many.Select(row => new CountedRow(key, row.Key, row.Value))];
    }
}
