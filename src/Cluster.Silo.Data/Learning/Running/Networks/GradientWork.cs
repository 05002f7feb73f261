using System.Collections.Concurrent;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>One step of a network's training. Its units are the shards.</summary>
internal sealed record GradientWork(TableView View, NetworkShape Shape, NetworkState State, Batches Batches, int Step) : Work
{
    /// <summary>With their raw columns, this many features fit the default memory of a silo.</summary>
    private const long MaxSpreadValues = 16_000_000;

    /// <summary>Whether shards take their rows from the whole table, all of which each silo then reads. Media are mixed already.</summary>
    public static bool Spreads(TableView view, long rows) => view.Source.Media is null && rows * view.Features.Width <= MaxSpreadValues;

    public override Partial Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken)
    {
        var windows = (OpenWindows)memory.Local(typeof(OpenWindows));
        var (features, targets) = (new List<float>(), new List<float>());
        foreach (var (window, from, to) in Batches.Of(Step, unit))
        {
            if (!windows.TryGetValue(unit, out var rows) || rows.Window != window)
                windows[unit] = rows = Shuffle(window, memory, Spreads(View, Batches.Rows) ? windows.Order ??= Batches.Spread() : null);
            features.AddRange(rows.Features.AsSpan((from * Shape.Features)..(to * Shape.Features)));
            targets.AddRange(rows.Targets.AsSpan(from..to));
        }
        return ShardSums.Of(unit, memory.Networks.Find(Shape).Differentiate(State, [.. features], [.. targets], Batches.Seed(Step, unit)));
    }

    private ShuffledRows Shuffle(RowWindow window, TrainingMemory memory, int[]? order)
    {
        var width = Shape.Features;
        var (features, targets) = (new float[checked(window.Rows * width)], new float[window.Rows]);
        var places = new MersenneTwister(window.Seed).Permutation(window.Rows);
        long[] rows = [.. Enumerable.Range(0, window.Rows).Select(i => order?[window.FirstRow + i] ?? window.FirstRow + i)];
        Array.Sort(rows, places);
        FeatureBlock? block = null;
        foreach (var (row, place) in rows.Zip(places))
        {
            if (block is null || row >= block.FirstRow + block.Rows)
                block = memory.Features(View, View.PartsOf(row, row, memory.Rows(View)).Single());
            targets[place] = (float)block.Target[row - block.FirstRow];
            for (var column = 0; column < width; column++)
                features[place * width + column] = (float)block.Columns[column][row - block.FirstRow];
        }
        return new ShuffledRows(window, features, targets);
    }

    private sealed record ShuffledRows(RowWindow Window, float[] Features, float[] Targets);

    /// <summary>The window that each shard of this silo takes its rows from.</summary>
    private sealed class OpenWindows : ConcurrentDictionary<int, ShuffledRows>
    {
        public int[]? Order { get; set; }
    }
}
