using System.Buffers.Binary;

namespace Cluster.Silo.Data.Pairs;

/// <summary>
/// Sorts a result by key, or by descending value and then key. Keys compare lexicographically by byte. The sort works on integers (eight
/// key bytes, a value or a rank), and compares whole keys only to break ties.
/// </summary>
internal static class PairOrder
{
    private const ulong SmallValues = 1 << 16;

    /// <summary>Shorter runs are sorted by comparing whole keys.</summary>
    private const int Few = 64;

    /// <summary>Keys that share this many bytes are also compared whole, which bounds the recursion.</summary>
    private const int MaxPrefixBytes = 1024;

    /// <summary>The slots of a table's entries in the order of their keys.</summary>
    public static int[] ByKey(KeyTable table)
    {
        var prefixes = new ulong[table.Count];
        var slots = new int[table.Count];
        var count = 0;
        for (var i = 0; i < table.Capacity; i++)
        {
            if (table.At(i, out var entry))
            {
                prefixes[count] = BinaryPrimitives.ReverseEndianness(entry.Prefix);
                slots[count++] = i;
            }
        }

        NumberSort.Sort(ref prefixes, ref slots);
        ForEachRun(prefixes, (start, length) => SortRun(table, slots.AsSpan(start, length), sizeof(ulong)));
        return slots;
    }

    /// <summary>Returns eight bytes of a key from an offset, big-endian and zero-padded.</summary>
    public static ulong WordOf(ReadOnlySpan<byte> key, int from)
    {
        if (key.Length - from >= sizeof(ulong))
            return BinaryPrimitives.ReadUInt64BigEndian(key[from..]);

        ulong word = 0;
        for (var i = from; i < from + sizeof(ulong); i++)
            word = (word << 8) | (i < key.Length ? key[i] : 0u);

        return word;
    }

    /// <summary>Recursively sorts keys with a common prefix by their next eight bytes. URLs and paths often share long prefixes.</summary>
    private static void SortRun(KeyTable table, Span<int> slots, int from)
    {
        if (slots.Length < Few || from >= MaxPrefixBytes)
        {
            slots.Sort((left, right) => CompareKeys(table, left, right));
            return;
        }

        var words = new ulong[slots.Length];
        var sorted = slots.ToArray();
        var longest = 0;
        for (var i = 0; i < sorted.Length; i++)
        {
            table.At(sorted[i], out var entry);
            words[i] = WordOf(entry.Key, from);
            longest = Math.Max(longest, entry.Key.Length);
        }

        NumberSort.Sort(ref words, ref sorted);
        sorted.CopyTo(slots);
        for (var start = 0; start < words.Length;)
        {
            var end = start + 1;
            while (end < words.Length && words[end] == words[start])
                end++;

            // Keys that end here differ only in trailing NULs, which are indistinguishable from padding.
            if (end - start > 1)
            {
                var run = slots[start..end];
                if (longest <= from + sizeof(ulong))
                    run.Sort((left, right) => CompareKeys(table, left, right));
                else
                    SortRun(table, run, from + sizeof(ulong));
            }

            start = end;
        }
    }

    /// <summary>The slots of a table's entries by descending value, then by key.</summary>
    public static int[] ByValue(KeyTable table, int[] byKey)
    {
        var values = new ulong[byKey.Length];
        var ranks = new int[byKey.Length];
        var isSmall = true;
        for (var rank = 0; rank < byKey.Length; rank++)
        {
            table.PrefetchAhead(byKey, rank);
            table.At(byKey[rank], out var entry);
            values[rank] = ~((ulong)entry.Value ^ (1UL << 63));
            ranks[rank] = rank;
            isSmall &= (ulong)entry.Value < SmallValues;
        }

        if (isSmall)
            return BySmallValue(values, byKey);

        NumberSort.Sort(ref values, ref ranks);
        ForEachRun(values, (start, length) => ranks.AsSpan(start, length).Sort());
        return Array.ConvertAll(ranks, rank => byKey[rank]);
    }

    /// <summary>A stable counting sort by descending value, used when all values are small, as most counts are.</summary>
    private static int[] BySmallValue(ulong[] values, int[] byKey)
    {
        const ulong Greatest = ~((SmallValues - 1) ^ (1UL << 63));
        var next = new int[SmallValues + 1];
        foreach (var value in values)
            next[value - Greatest + 1]++;

        for (var i = 1; i < next.Length; i++)
            next[i] += next[i - 1];

        var slots = new int[byKey.Length];
        for (var rank = 0; rank < byKey.Length; rank++)
            slots[next[values[rank] - Greatest]++] = byKey[rank];

        return slots;
    }

    private static int CompareKeys(KeyTable table, int left, int right)
    {
        table.At(left, out var one);
        table.At(right, out var other);
        return one.Key.SequenceCompareTo(other.Key);
    }

    private static void ForEachRun(ulong[] sorted, Action<int, int> act)
    {
        for (var start = 0; start < sorted.Length;)
        {
            var end = start + 1;
            while (end < sorted.Length && sorted[end] == sorted[start])
                end++;

            if (end - start > 1)
                act(start, end - start);

            start = end;
        }
    }
}
