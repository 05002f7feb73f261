using System.Collections;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>
/// An immutable map in one sorted array, for the few entries that a participant has. The default is empty. A change copies the array.
/// </summary>
/// <remarks>
/// A silo has many participants, and most are idle. Hash tables would keep their arrays, which every transaction then loads from memory and
/// the garbage collector scans again. An empty map has no array, and a filled one is usually gone before the next collection.
/// </remarks>
internal readonly struct ArrayMap<TKey, TValue> : IReadOnlyDictionary<TKey, TValue>
    where TKey : notnull, IComparable<TKey>
{
    private readonly ImmutableArray<KeyValuePair<TKey, TValue>> _entries;

    private ArrayMap(ImmutableArray<KeyValuePair<TKey, TValue>> entries) => _entries = entries;

    public int Count => Entries.Length;

    public bool IsEmpty => Entries.IsEmpty;

    public IEnumerable<TKey> Keys => Entries.Select(entry => entry.Key);

    public IEnumerable<TValue> Values => Entries.Select(entry => entry.Value);

    public TValue this[TKey key] =>
        TryGetValue(key, out var value) ? value : throw new KeyNotFoundException($"There is no entry for {key}.");

    private ImmutableArray<KeyValuePair<TKey, TValue>> Entries => _entries.IsDefault ? [] : _entries;

    public bool ContainsKey(TKey key) => IndexOf(key) >= 0;

    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        var index = IndexOf(key);
        value = index < 0 ? default : _entries[index].Value;
        return index >= 0;
    }

    public TValue? GetValueOrDefault(TKey key) => TryGetValue(key, out var value) ? value : default;

    /// <summary>The map with an entry added or replaced.</summary>
    public ArrayMap<TKey, TValue> With(TKey key, TValue value) =>
        new(IndexOf(key) is var index && index >= 0 ? _entries.SetItem(index, new(key, value)) : Entries.Insert(~index, new(key, value)));

    public ArrayMap<TKey, TValue> Without(TKey key) => IndexOf(key) is var index and >= 0 ? new(_entries.RemoveAt(index)) : this;

    public ImmutableArray<KeyValuePair<TKey, TValue>>.Enumerator GetEnumerator() => Entries.GetEnumerator();

    IEnumerator<KeyValuePair<TKey, TValue>> IEnumerable<KeyValuePair<TKey, TValue>>.GetEnumerator() =>
        Entries.AsEnumerable().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => Entries.AsEnumerable().GetEnumerator();

    /// <summary>The key's index, or the complement of the index where it belongs.</summary>
    private int IndexOf(TKey key) => _entries.AsSpan().BinarySearch(new SearchKey(key));

    private readonly struct SearchKey(TKey key) : IComparable<KeyValuePair<TKey, TValue>>
    {
        // The default string comparison depends on the culture and treats some distinct strings as equal.
        public int CompareTo(KeyValuePair<TKey, TValue> other) =>
            key is string text ? string.CompareOrdinal(text, other.Key as string) : key.CompareTo(other.Key);
    }
}
