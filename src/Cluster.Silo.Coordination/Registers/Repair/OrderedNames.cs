using Cluster.Registers.Protocol;

namespace Cluster.Silo.Registers.Repair;

/// <summary>The names that a listing asks for.</summary>
/// <param name="Prefix">What the names begin with.</param>
/// <param name="After">The last name of the previous page; empty for the first page.</param>
/// <param name="HasReserved">Whether the platform's registers are included.</param>
internal sealed record NameRange(string Prefix, string After = "", bool HasReserved = false)
{
    /// <summary>The lowest name that the range can have.</summary>
    public string First => After != "" && string.CompareOrdinal(After, Prefix) >= 0 ? After + '\0' : Prefix;
}

/// <summary>Keys in the ordinal order of their names, so that a listing looks only at the names in its range. Not thread-safe.</summary>
/// <remarks>Sorted blocks take 8 to 16 bytes for each key. <see cref="SortedSet{T}"/> takes 48, and an object to collect.</remarks>
internal sealed class OrderedNames
{
    private const int BlockSize = 256;

    private readonly Func<string, ReadOnlySpan<char>> _nameOf;

    // No block is empty.
    private readonly List<List<string>> _blocks;

    /// <param name="keys">The keys so far, in any order.</param>
    /// <param name="nameOf">Gives the name in a key. Several keys may have the same name.</param>
    public OrderedNames(IEnumerable<string> keys, Func<string, ReadOnlySpan<char>> nameOf)
    {
        _nameOf = nameOf;
        var sorted = keys.ToArray();
        Array.Sort(sorted, (one, other) => Compare(one, nameOf(other), other));
        _blocks = [.. sorted.Chunk(BlockSize / 2).Select(block => block.ToList())];
    }

    /// <summary>Adds a key that is not here.</summary>
    public void Add(string key)
    {
        if (_blocks.Count == 0)
        {
            _blocks.Add([key]);
            return;
        }

        var (block, index) = Seek(_nameOf(key), key);
        var keys = _blocks[block];
        keys.Insert(index, key);
        if (keys.Count < BlockSize)
            return;
        _blocks.Insert(block + 1, keys[(BlockSize / 2)..]);
        keys.RemoveRange(BlockSize / 2, BlockSize / 2);
    }

    /// <summary>Removes a key that is here.</summary>
    public void Remove(string key)
    {
        var (block, index) = Seek(_nameOf(key), key);
        var keys = _blocks[block];
        keys.RemoveAt(index);
        if (keys.Count == 0)
            _blocks.RemoveAt(block);
        else if (keys.Count < keys.Capacity / 4)
            keys.TrimExcess();
    }

    /// <summary>Returns the keys of a range in order. No key may be added or removed during the enumeration.</summary>
    public IEnumerable<string> In(NameRange range)
    {
        var (block, index) = Seek(range.First);
        while (block < _blocks.Count)
        {
            if (index == _blocks[block].Count)
            {
                (block, index) = (block + 1, 0);
                continue;
            }

            var key = _blocks[block][index++];
            var name = _nameOf(key);
            if (!name.StartsWith(range.Prefix, StringComparison.Ordinal))
                yield break;
            if (!range.HasReserved && ReservedNames.PrefixOf(name) is { } reserved)
                (block, index) = Seek(FirstAfterAll(reserved));
            else
                yield return key;
        }
    }

    private static string FirstAfterAll(string prefix) => prefix[..^1] + (char)(prefix[^1] + 1);

    /// <summary>The position of the first key that is not before the given one. After the last key, that is the end of its block.</summary>
    private (int Block, int Index) Seek(ReadOnlySpan<char> name, string key = "")
    {
        if (_blocks.Count == 0)
            return default;
        var block = Math.Min(CountBefore(_blocks, static keys => keys[^1], name, key), _blocks.Count - 1);
        return (block, CountBefore(_blocks[block], static other => other, name, key));
    }

    private int CountBefore<T>(List<T> items, Func<T, string> keyOf, ReadOnlySpan<char> name, string key)
    {
        var (low, high) = (0, items.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = Compare(keyOf(items[middle]), name, key) < 0 ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    private int Compare(string one, ReadOnlySpan<char> otherName, string other) =>
        _nameOf(one).SequenceCompareTo(otherName) is not 0 and var byName ? byName : string.CompareOrdinal(one, other);
}
