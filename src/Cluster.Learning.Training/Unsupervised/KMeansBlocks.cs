using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>
/// What a silo remembers about its rows between the passes of k-means. It only saves time: a silo that takes over a block, or rereads it,
/// computes the same bits from nothing.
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

    /// <summary>
    /// The cluster of each row, and its margin: how much farther the second nearest center is at least (Hamerly, 2010). A row is measured
    /// again only when the centers' moves have used up its margin, and changes the sums only when it changes its cluster.
    /// </summary>
    private sealed class Assignment(int rows, int clusters, double[] scales)
    {
        /// <summary>Far above the relative rounding error of a distance, so that a skipped row never is a tie.</summary>
        private const double Safety = 1 + 1e-9;

        /// <summary>The squares of smaller distances underflow.</summary>
        private const double Tiny = 1e-150;

        private readonly short[] _labels = new short[rows];
        private readonly double[] _margins = new double[rows];
        private readonly ClusterSums _sums = new(new long[clusters], new Int128[clusters * scales.Length]);
        private double[][]? _centers;

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        public ClusterSums Update(FeatureBlock block, double[][] centers)
        {
            var (losses, nearest, count) = (Losses(centers), new NearestCenters(), 0);
            var tile = Array.ConvertAll(block.Columns, _ => new double[NearestCenters.Rows]);
            Span<int> open = stackalloc int[NearestCenters.Rows];
            for (var row = 0; row < _margins.Length; row++)
            {
                open[count] = row;
                count += (_margins[row] -= losses[_labels[row]]) > 0 ? 0 : 1;
                if (count == open.Length || row == _margins.Length - 1)
                {
                    Gather(block.Columns, open[..count], tile);
                    nearest.Find(centers, tile, 0, (count + 15) & ~15);
                    Reassign(open[..count], tile, nearest);
                    count = 0;
                }
            }
            _centers = centers;
            return new ClusterSums([.. _sums.Sizes], [.. _sums.Sums]);
        }

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        private static void Gather(double[][] columns, ReadOnlySpan<int> open, double[][] tile)
        {
            for (var column = 0; column < tile.Length; column++)
            {
                var (from, to) = (columns[column], tile[column]);
                for (var i = 0; i < open.Length; i++)
                    to[i] = from[open[i]];
            }
        }

        // For each cluster, the most that its rows' margins can have shrunk: its own move, and the longest move of another center.
        private double[] Losses(double[][] centers)
        {
            double[] moves = [.. centers.Zip(_centers ?? centers, (now, before) => Math.Sqrt(Distances.Between(now, before)))];
            var (longest, second) = (moves.Max(), moves.OrderDescending().ElementAtOrDefault(1));
            return Array.ConvertAll(moves, move => (move + (move == longest ? second : longest)) * Safety + Tiny);
        }

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        private void Reassign(ReadOnlySpan<int> open, double[][] tile, NearestCenters nearest)
        {
            for (var i = 0; i < open.Length; i++)
            {
                var (row, label) = (open[i], (short)nearest.Labels[i]);
                _margins[row] = Math.Sqrt(nearest.Second[i]) * (2 - Safety) - Math.Sqrt(nearest.First[i]) * Safety;
                if (_centers is not null)
                {
                    if (label == _labels[row])
                        continue;
                    _sums.Add(_labels[row], -1, tile, i, scales);
                }
                _sums.Add(label, 1, tile, i, scales);
                _labels[row] = label;
            }
        }
    }
}

/// <summary>The squared distance of each row to the nearest of the centers that k-means++ has chosen so far.</summary>
internal sealed class SeedDistances(int rows)
{
    private double[][] _centers = [];

    public double[] Nearest { get; } = new double[rows];

    /// <summary>Returns the centers with which the caller must lower <see cref="Nearest"/> for it to hold for all of them.</summary>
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
