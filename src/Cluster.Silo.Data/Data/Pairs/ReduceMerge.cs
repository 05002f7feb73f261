using System.Runtime.CompilerServices;
using Cluster.Data;
using Cluster.Silo.Data.Blocks;
using Cluster.Silo.Data.Words;

namespace Cluster.Silo.Data.Pairs;

/// <summary>
/// Folds the pairs of one reduce partition and writes the result in both sort orders. A table that exceeds its limit is written to a sorted
/// run, so a partition may be larger than memory. Not thread-safe.
/// </summary>
internal sealed class ReduceMerge : IDisposable
{
    /// <summary>The segment of the output that is sorted by key.</summary>
    public const int ByKey = 0;

    /// <summary>The segment of the output that is sorted by descending value, then by key.</summary>
    public const int ByValue = 1;

    private readonly KeyTablePool _tables;
    private readonly KeyTable _table;
    private int _entries;
    private readonly Reducer _reducer;
    private readonly Reducer? _folder;
    private readonly BlockStore _store;
    private readonly long _limit;
    private readonly SortedRuns _runs;
    private readonly long _maxByValue;

    /// <param name="reducer">Folds the values of a key.</param>
    /// <param name="store">Where runs and the output are kept.</param>
    /// <param name="tables">The table pool.</param>
    /// <param name="limit">The size of the table, in bytes.</param>
    /// <param name="maxByValue">How many of the first pairs the order by value needs. Later ones may be missing from it.</param>
    public ReduceMerge(Reducer reducer, BlockStore store, KeyTablePool tables, long limit, long maxByValue = long.MaxValue)
    {
        _maxByValue = maxByValue;
        _reducer = reducer;
        _folder = reducer is WordCountReducer ? null : reducer;
        _store = store;
        _tables = tables;
        _table = tables.Rent();
        _limit = limit;
        _runs = new SortedRuns(PairOrdering.ByKey, store);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Add(ReadOnlySpan<byte> block)
    {
        // Pairs are folded in batches, so that the CPU prefetches their slots in parallel.
        Span<Arrived> batch = stackalloc Arrived[TableSink.BatchSize];
        var count = 0;
        var reader = new PairReader(block);
        while (reader.Read())
        {
            var key = Key.Of(reader.Key);
            _table.Prefetch(key.Hash);
            batch[count++] = new Arrived(key.Prefix, key.Hash, reader.KeyStart, reader.Key.Length, reader.Value);
            if (count == batch.Length)
            {
                Fold(block, batch);
                count = 0;
            }
        }

        Fold(block, batch[..count]);
        if (_table.Bytes > _limit)
            EndRun();
    }

    /// <summary>Enumerates the folded pairs in key order. Call it instead of <see cref="Finish"/>.</summary>
    public void ForEach(PairMerge.TakePair take)
    {
        if (_runs.Count > 0)
        {
            EndRun();
            FoldRuns(take);
            return;
        }

        _entries = _table.Count;
        var slots = PairOrder.ByKey(_table);
        for (var i = 0; i < slots.Length; i++)
        {
            _table.PrefetchAhead(slots, i);
            _table.At(slots[i], out var entry);
            take(entry.Key, entry.Value);
        }
    }

    /// <summary>The result, sorted in both orders; the caller disposes of it.</summary>
    public SegmentSet Finish()
    {
        var output = _store.Create(2);
        try
        {
            if (_runs.Count == 0)
            {
                _entries = _table.Count;
                var byKey = PairOrder.ByKey(_table);
                SortedRuns.WriteTo(output, ByKey, _table, byKey);
                if (_maxByValue > 0)
                    SortedRuns.WriteTo(output, ByValue, _table, FirstByValue(byKey));
            }
            else
            {
                EndRun();
                MergeRuns(output);
            }

            return output;
        }
        catch
        {
            output.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        _runs.Dispose();
        _tables.Return(_table, _entries);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Fold(ReadOnlySpan<byte> block, ReadOnlySpan<Arrived> batch)
    {
        foreach (ref readonly var pair in batch)
            Combiner.Fold(_table, Key.Known(block.Slice(pair.Start, pair.Length), pair.Prefix, pair.Hash), pair.Value, _folder);
    }

    private int[] FirstByValue(int[] byKey)
    {
        var slots = PairOrder.ByValue(_table, byKey);
        return slots.Length > _maxByValue ? slots[..(int)_maxByValue] : slots;
    }

    private void EndRun()
    {
        _entries = _table.Count;
        _runs.Add(_table, PairOrder.ByKey(_table));
        _table.Clear();
    }

    private void FoldRuns(PairMerge.TakePair take)
    {
        var key = Array.Empty<byte>();
        var length = -1;
        long value = 0;
        _runs.Merge((nextKey, nextValue) =>
        {
            if (length >= 0 && nextKey.SequenceEqual(key.AsSpan(0, length)))
            {
                value = _reducer.Reduce(nextKey, value, nextValue);
                return;
            }

            if (length >= 0)
                take(key.AsSpan(0, length), value);

            if (key.Length < nextKey.Length)
                key = new byte[nextKey.Length * 2];

            nextKey.CopyTo(key);
            length = nextKey.Length;
            value = nextValue;
        });
        if (length >= 0)
            take(key.AsSpan(0, length), value);
    }

    /// <summary>
    /// Folds the runs into the order by key, and on the way collects the folded pairs into runs by value, which are merged at the end.
    /// </summary>
    private void MergeRuns(SegmentSet output)
    {
        using var byValue = new SortedRuns(PairOrdering.ByValue, _store);
        var writer = new PairWriter(block => output.Append(ByKey, block));
        FoldRuns(Take);
        writer.Flush();
        if (_maxByValue == 0)
            return;

        EndValueRun();
        var valueWriter = new PairWriter(block => output.Append(ByValue, block));
        byValue.Merge(valueWriter.Write);
        valueWriter.Flush();

        void Take(ReadOnlySpan<byte> key, long value)
        {
            writer.Write(key, value);
            if (_maxByValue == 0)
                return;

            _table.GetOrAdd(Key.Of(key), out _) = value;
            if (_table.Bytes > _limit)
                EndValueRun();
        }

        void EndValueRun()
        {
            byValue.Add(_table, FirstByValue(PairOrder.ByKey(_table)));
            _table.Clear();
        }
    }

    /// <summary>A pair that is not folded yet.</summary>
    private readonly record struct Arrived(ulong Prefix, uint Hash, int Start, int Length, long Value);
}
