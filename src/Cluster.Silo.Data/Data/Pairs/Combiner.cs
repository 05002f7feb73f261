using System.Buffers.Binary;
using Cluster.Data;
using Cluster.Silo.Data.Words;

namespace Cluster.Silo.Data.Pairs;

/// <summary>
/// Folds a map task's pairs by key in a hash table. When the table exceeds its limit, the owner's <c>flush</c> callback drains it. Not
/// thread-safe.
/// </summary>
internal sealed class Combiner : MapOutput
{
    private const int WaitingBytes = 4096;

    private readonly KeyTable _table;
    private readonly Reducer? _reducer;
    private readonly Action<KeyTable> _flush;
    private readonly long _limit;

    // Pairs are folded in batches, so that the CPU prefetches their slots in parallel.
    private readonly Waiting[] _waiting = new Waiting[TableSink.BatchSize];
    private readonly byte[] _keys = new byte[WaitingBytes + sizeof(ulong)];
    private int _count;
    private int _used;

    public Combiner(KeyTable table, Reducer reducer, long limit, Action<KeyTable> flush)
    {
        _table = table;
        _reducer = reducer is WordCountReducer ? null : reducer;
        _flush = flush;
        _limit = limit;
    }

    public KeyTable Table
    {
        get
        {
            FoldWaiting();
            return _table;
        }
    }

    /// <summary>True when pairs are folded by adding them, so that a mapper may add to <see cref="Table"/> itself.</summary>
    public bool Sums => _reducer is null;

    public override void Emit(ReadOnlySpan<byte> key, long value)
    {
        KeyTooLongException.ThrowIfLong(key);
        if (_used + key.Length > WaitingBytes)
        {
            // Long keys never fill a batch.
            FoldWaiting();
            FlushWhenFull();
            if (key.Length > WaitingBytes)
            {
                Fold(_table, Key.Of(key), value, _reducer);
                FlushWhenFull();
                return;
            }
        }

        var found = Key.Of(key);
        _table.Prefetch(found.Hash);
        if (key.Length <= sizeof(ulong))
        {
            // The prefix is the key, and one store is faster than a copy of unknown length.
            BinaryPrimitives.WriteUInt64LittleEndian(_keys.AsSpan(_used), found.Prefix);
        }
        else
        {
            key.CopyTo(_keys.AsSpan(_used));
        }

        _waiting[_count++] = new Waiting(found.Prefix, found.Hash, _used, key.Length, value);
        _used += key.Length;
        if (_count == _waiting.Length)
        {
            FoldWaiting();
            FlushWhenFull();
        }
    }

    /// <summary>Folds the buffered pairs. Call it wherever reducer exceptions must surface.</summary>
    public void FoldWaiting()
    {
        // Reset the buffer first, so that pairs are not folded again after the reducer throws.
        var count = _count;
        (_count, _used) = (0, 0);
        foreach (ref readonly var pair in _waiting.AsSpan(0, count))
            Fold(_table, Key.Known(_keys.AsSpan(pair.Start, pair.Length), pair.Prefix, pair.Hash), pair.Value, _reducer);
    }

    /// <summary>Called by a mapper that adds to <see cref="Table"/> itself, after each chunk.</summary>
    public void FlushWhenFull()
    {
        if (_table.Bytes > _limit)
            Flush();
    }

    public void Flush()
    {
        FoldWaiting();
        _flush(_table);
        _table.Clear();
    }

    /// <summary>Adds a pair to a table; a null reducer adds the values.</summary>
    public static void Fold(KeyTable table, in Key key, long value, Reducer? reducer)
    {
        KeyTooLongException.ThrowIfLong(key.Bytes);
        ref var folded = ref table.GetOrAdd(key, out var added);
        folded = added ? value : reducer is null ? checked(folded + value) : reducer.Reduce(key.Bytes, folded, value);
    }

    /// <summary>A pair that is not folded yet.</summary>
    private readonly record struct Waiting(ulong Prefix, uint Hash, int Start, int Length, long Value);
}
