using System.Runtime.CompilerServices;
using Cluster.Data.Pipelines;
using Cluster.Shapes;

namespace Cluster.Streams.Protocol;

/// <summary>The stored state of a key. Times are in ticks, and 0 means no timer.</summary>
internal struct KeyEntry<TState>
{
    public TState State;
    public long Timer;
    public long ClockTimer;
    public long LastEvent;
    public DateTimeKind Kind;
    public bool HasState;

    /// <summary>Whether the entry has changed since it was stored.</summary>
    public bool IsChanged;

    public readonly bool Exists => HasState || Timer > 0 || ClockTimer > 0;
}

/// <summary>The entries of a silo's keys, and which of them have changed. An index is valid until <see cref="Compact"/>.</summary>
internal sealed class KeyTable<TState>(TypeShape? layout)
{
    private readonly Codec<TState> _states = new CodecSet(forKeys: false).GetMarked<TState>(layout);
    private readonly List<int> _changed = [];

    // The value of a pair is 1 if the key existed when it was last stored.
    private PairTable _keys = new();
    private KeyEntry<TState>[] _entries = new KeyEntry<TState>[4];

    /// <summary>How many keys existed when they were last stored.</summary>
    public long Count { get; private set; }

    /// <summary>The number of indexes in use, including those of deleted keys.</summary>
    public int Length => _keys.Count;

    public ref KeyEntry<TState> this[int index] => ref _entries[index];

    public ReadOnlySpan<byte> KeyOf(int index) => _keys.KeyOf(index);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int FindOrAdd(ReadOnlySpan<byte> key)
    {
        var index = _keys.FindOrAdd(key, out _);
        if (index == _entries.Length)
            Array.Resize(ref _entries, index * 2);

        return index;
    }

    /// <summary>Looks up keys in a block. Short loops let the processor overlap several cache misses.</summary>
    public void FindOrAdd(byte[] block, ReadOnlySpan<(int Start, int Length)> keys, int[] indexes, bool willChange)
    {
        if (_keys.IsLarge)
            Prefetch(block, keys);
        for (var i = 0; i < keys.Length; i++)
            indexes[i] = FindOrAdd(block.AsSpan(keys[i].Start, keys[i].Length));

        foreach (var index in indexes.AsSpan(0, willChange && _keys.IsLarge ? keys.Length : 0))
            NoteChange(index);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void NoteChange(int index)
    {
        if (!_entries[index].IsChanged)
        {
            _entries[index].IsChanged = true;
            _changed.Add(index);
        }
    }

    public void Replace(int index, in KeyEntry<TState> entry) => _entries[index] = entry with { IsChanged = _entries[index].IsChanged };

    /// <summary>Writes all keys, or those that were changed or deleted.</summary>
    public void Seal(RowWriter to, bool isWhole)
    {
        foreach (var index in isWhole ? Enumerable.Range(0, Length) : _changed)
        {
            if (_entries[index].Exists || (!isWhole && _keys.ValueOf(index) == 1))
            {
                to.WriteCount(KeyOf(index).Length);
                to.Write(KeyOf(index));
                Write(to, _entries[index]);
            }

            NoteStored(index);
        }

        _changed.Clear();
    }

    public void Load(RowReader from, Func<int, bool> isOwn)
    {
        while (!from.IsAtEnd)
        {
            var key = from.Read(from.ReadCount());
            var entry = Read(from);
            if (isOwn(KeyGroups.Of(key)))
                Restore(key, entry);
        }
    }

    /// <summary>Frees the deleted keys if they are the majority. Call it right after <see cref="Seal"/>.</summary>
    public bool Compact()
    {
        if (Length <= 2 * Count)
            return false;

        var (keys, entries) = (_keys, _entries);
        (_keys, _entries, Count) = (new(), new KeyEntry<TState>[4], 0);
        foreach (var index in Enumerable.Range(0, keys.Count).Where(index => entries[index].Exists))
            Restore(keys.KeyOf(index), entries[index]);

        return true;
    }

    public void Write(RowWriter to, in KeyEntry<TState> entry)
    {
        to.WriteNumber((ulong)entry.Timer);
        to.WriteNumber((ulong)entry.ClockTimer);
        to.WriteNumber((ulong)entry.LastEvent);
        to.Write((byte)entry.Kind);
        if (entry.HasState)
            _states.Write(to, entry.State);
        else
            to.Write((byte)0);
    }

    public KeyEntry<TState> Read(RowReader from)
    {
        var entry = new KeyEntry<TState>
        {
            Timer = (long)from.ReadWord(from.ReadByte()),
            ClockTimer = (long)from.ReadWord(from.ReadByte()),
            LastEvent = (long)from.ReadWord(from.ReadByte()),
            Kind = (DateTimeKind)from.ReadByte(),
            HasState = !from.TrySkipZero(),
        };
        return entry.HasState ? entry with { State = _states.Read(from) } : entry;
    }

    private void Prefetch(byte[] block, ReadOnlySpan<(int Start, int Length)> keys)
    {
        Span<ulong> digests = stackalloc ulong[keys.Length];
        for (var i = 0; i < keys.Length; i++)
            digests[i] = PairTable.DigestOf(block.AsSpan(keys[i].Start, keys[i].Length));
        _keys.Prefetch(digests);
    }

    private void Restore(ReadOnlySpan<byte> key, in KeyEntry<TState> entry)
    {
        var index = FindOrAdd(key);
        _entries[index] = entry;
        NoteStored(index);
    }

    private void NoteStored(int index)
    {
        var exists = _entries[index].Exists ? 1 : 0;
        Count += exists - _keys.ValueOf(index);
        (_keys.ValueOf(index), _entries[index].IsChanged) = (exists, false);
    }
}
