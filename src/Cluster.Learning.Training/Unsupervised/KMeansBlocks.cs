using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>
/// A silo's per-row cache between k-means passes. It only saves time: a silo that takes over or rereads a block computes identical results
/// from scratch.
/// </summary>
internal sealed class KMeansBlocks : IProcessLocal
{
    private readonly ConditionalWeakTable<FeatureBlock, SeedDistances> _seeds = [];
    private readonly ConditionalWeakTable<FeatureBlock, Assignment> _assignments = [];

    public SeedDistances Seeds(FeatureBlock block) => _seeds.GetValue(block, static block => new SeedDistances(block.Rows));

    /// <summary>Assigns each row to its nearest center, and sums the clusters.</summary>
    public ClusterSums Sum(FeatureBlock block, double[][] centers, double[] scales)
    {
        // With many clusters and few rows, the sums would take more memory than the block.
        var assignment = block.Rows < 4 * centers.Length ? Create(block) : _assignments.GetValue(block, Create);
        lock (assignment)
            return assignment.Update(block, centers);

        Assignment Create(FeatureBlock rows) => new(rows.Rows, centers.Length, scales);
    }

    /// <summary>The cluster of each row. A row changes the sums only when it changes its cluster.</summary>
    private sealed class Assignment(int rows, int clusters, double[] scales)
    {
        /// <summary>Well-separated clusters and uncached blocks see too few updates to justify a <see cref="RowScreen"/>.</summary>
        private const int PlainUpdates = 2;

        private readonly int[] _labels = new int[rows];
        private readonly ClusterSums _sums = new(new long[clusters], new Int128[clusters * scales.Length]);
        private RowScreen? _screen;
        private long _updates;

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        public ClusterSums Update(FeatureBlock block, double[][] centers)
        {
            var (isFirst, nearest) = (_updates++ == 0, new NearestCenters());
            var open = _updates > PlainUpdates ? (_screen ??= new RowScreen(block)).FindOpen(centers, _labels) : null;
            var columns = open is null ? block.Columns : Array.ConvertAll(block.Columns, _ => new double[NearestCenters.Rows]);
            for (int start = 0, end = open?.Count ?? block.Rows; start < end; start += NearestCenters.Rows)
            {
                var (first, count) = (open is null ? start : 0, Math.Min(NearestCenters.Rows, end - start));
                if (open is not null)
                    Gather(block.Columns, CollectionsMarshal.AsSpan(open).Slice(start, count), columns);

                // Whole vectors are faster, even with unused rows.
                nearest.Find(centers, columns, first, open is null ? count : (count + 31) & ~31);
                for (var i = 0; i < count; i++)
                {
                    ref var label = ref _labels[open?[start + i] ?? start + i];
                    if (!isFirst && label == nearest.Labels[i])
                        continue;
                    if (!isFirst)
                        _sums.Add(label, -1, columns, first + i, scales);
                    label = (int)nearest.Labels[i];
                    _sums.Add(label, 1, columns, first + i, scales);
                }
            }
            return new ClusterSums([.. _sums.Sizes], [.. _sums.Sums]);
        }

        [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
        private static void Gather(double[][] columns, ReadOnlySpan<int> open, double[][] tile)
        {
            for (var column = 0; column < tile.Length; column++)
            {
                var (from, to) = (columns[column], tile[column]);
                for (var i = 0; i < open.Length; i++)
                    to[i] = from[open[i]];
            }
        }
    }
}

/// <summary>The squared distance of each row to the nearest of the centers that k-means++ has chosen so far.</summary>
internal sealed class SeedDistances(int rows)
{
    private double[][] _centers = [];

    public double[] Nearest { get; } = new double[rows];

    /// <summary>Returns the centers that the caller must still apply to bring <see cref="Nearest"/> up to date.</summary>
    public double[][] Advance(double[][] centers)
    {
        var same = _centers.Zip(centers).TakeWhile(pair => pair.First.AsSpan().SequenceEqual(pair.Second)).Count();
        var known = same == _centers.Length ? same : 0;
        if (known == 0)
            Array.Fill(Nearest, double.PositiveInfinity);
        _centers = centers;
        return centers[known..];
    }
}
