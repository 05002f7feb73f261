using System.Collections.Concurrent;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>One step of a network's training. Its units are the shards.</summary>
internal sealed record GradientWork(TableView View, NetworkShape Shape, NetworkState State, Batches Batches, int Step) : Work
{
    public override Partial Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken)
    {
        var windows = (OpenWindows)memory.Local(typeof(OpenWindows));
        var (features, targets) = (new List<float>(), new List<float>());
        foreach (var (window, from, to) in Batches.Of(Step, unit))
        {
            if (!windows.TryGetValue(unit, out var rows) || rows.Window != window)
                windows[unit] = rows = Shuffle(window, memory);
            features.AddRange(rows.Features.AsSpan((from * Shape.Features)..(to * Shape.Features)));
            targets.AddRange(rows.Targets.AsSpan(from..to));
        }
        return ShardSums.Of(unit, memory.Networks.Find(Shape).Differentiate(State, [.. features], [.. targets], Batches.Seed(Step, unit)));
    }

    private ShuffledRows Shuffle(RowWindow window, TrainingMemory memory)
    {
        var (width, end) = (Shape.Features, window.FirstRow + window.Rows);
        var (features, targets) = (new float[checked(window.Rows * width)], new float[window.Rows]);
        var places = new MersenneTwister(window.Seed).Permutation(window.Rows);
        foreach (var part in View.PartsOf(window.FirstRow, end - 1, memory.Rows(View)))
        {
            var block = memory.Features(View, part);
            for (var row = Math.Max(window.FirstRow, block.FirstRow); row < Math.Min(end, block.FirstRow + block.Rows); row++)
            {
                var (source, place) = (row - block.FirstRow, places[row - window.FirstRow]);
                targets[place] = (float)block.Target[source];
                for (var column = 0; column < width; column++)
                    features[place * width + column] = (float)block.Columns[column][source];
            }
        }
        return new ShuffledRows(window, features, targets);
    }

    private sealed record ShuffledRows(RowWindow Window, float[] Features, float[] Targets);

    /// <summary>The window that each shard of this silo takes its rows from.</summary>
    private sealed class OpenWindows : ConcurrentDictionary<int, ShuffledRows>;
}
