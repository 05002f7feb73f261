using System.Numerics;
using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>An iteration of Lloyd's algorithm: each center moves to the mean of the rows that are nearest to it.</summary>
/// <param name="Run">The start that this belongs to.</param>
/// <param name="Centers">The centers before the iteration.</param>
/// <param name="Iteration">Counted from 1.</param>
/// <param name="Shift">The sum of the centers' squared moves in the iteration before.</param>
internal sealed record LloydPass(KMeansRun Run, double[][] Centers, int Iteration = 1, double? Shift = null) : Pass<Clustering, ClusterSums>
{
    public override double? Distance => Shift;

    public override StepNote Note => Run.Note;

    protected override ClusterSums ComputeBlock(FeatureBlock block) => Run.Blocks.Sum(block, Centers, Run.Scales);

    protected override TrainingStep<Clustering> Next(ClusterSums merged) =>
        merged.Sizes.Count(size => size == 0) is > 0 and var empty ? new RefillPass(this, merged, empty) : Move(merged);

    private TrainingStep<Clustering> Move(ClusterSums sums)
    {
        double[][] centers = [.. Centers.Select((center, i) => sums.Sizes[i] == 0 ? center : sums.Mean(i, 1, Run.Scales))];
        var shift = centers.Zip(Centers, Distances.Between).Sum();

        // Computing the variance costs a pass, so do it only when its upper bound cannot rule out convergence.
        if (Run.Tolerance is null && shift > 0 && shift <= Run.Options.Tol * Run.Diameter / Run.Scales.Length)
            return new VariancePass(this, sums, new Centroids([sums.Mean(0, Centers.Length, Run.Scales)]));
        var hasConverged = shift <= (Run.Tolerance ?? 0);
        return hasConverged || Iteration == Run.Options.MaxIter
            ? Run.End(centers, Iteration, hasConverged)
            : new LloydPass(Run, centers, Iteration + 1, shift);
    }

    /// <summary>The tolerance is relative to the mean variance of the features.</summary>
    private sealed record VariancePass(LloydPass Lloyd, ClusterSums Sums, Centroids Mean) : Pass<Clustering, ClusterTotals>
    {
        protected override ClusterTotals ComputeBlock(FeatureBlock block) => Mean.Measure(block);

        protected override TrainingStep<Clustering> Next(ClusterTotals merged)
        {
            var variance = merged.Distances.Mean(Lloyd.Run.Rows * Lloyd.Run.Scales.Length);
            return (Lloyd with { Run = Lloyd.Run with { Tolerance = Lloyd.Run.Options.Tol * variance } }).Move(Sums);
        }
    }

    /// <summary>Each empty cluster takes one of the rows that are farthest from their centers.</summary>
    private sealed record RefillPass(LloydPass Lloyd, ClusterSums Sums, int Empty) : Pass<Clustering, FarRows>
    {
        protected override FarRows ComputeBlock(FeatureBlock block)
        {
            var (labels, distances) = new Centroids(Lloyd.Centers).Assign(block);
            var rows = Enumerable.Range(0, block.Rows).Where(row => distances[row] > 0).OrderByDescending(row => distances[row]);
            return new([.. rows.Take(Empty).Select(row => new FarRow(PickedRow.Of(block, row), labels[row], distances[row]))], Empty);
        }

        protected override TrainingStep<Clustering> Next(FarRows merged)
        {
            var sums = new ClusterSums([.. Sums.Sizes], [.. Sums.Sums]);
            foreach (var (far, empty) in merged.Rows.Zip(Sums.Sizes.Index().Where(size => size.Item == 0)))
            {
                var columns = new PickedRows([far.Row]).ToBlock().Columns;
                sums.Add(far.Label, -1, columns, 0, Lloyd.Run.Scales);
                sums.Add(empty.Index, 1, columns, 0, Lloyd.Run.Scales);
            }
            return Lloyd.Move(sums);
        }
    }

    private sealed record FarRow(PickedRow Row, int Label, double Distance);

    private sealed record FarRows(FarRow[] Rows, int MaxRows) : Partial
    {
        public override Partial Merge(Partial other) => this with
        {
            Rows = [.. Rows.Concat(((FarRows)other).Rows).OrderBy(far => (-far.Distance, far.Row.Number)).Take(MaxRows)],
        };
    }
}

/// <summary>The size of each cluster, and the sums of its rows' features as integers, cluster by cluster.</summary>
internal sealed record ClusterSums(long[] Sizes, Int128[] Sums) : Partial
{
    /// <summary>Adds a row to a cluster, or removes it exactly if the sign is -1.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Add(int cluster, int sign, double[][] columns, int row, double[] scales)
    {
        Sizes[cluster] += sign;
        var sums = Sums.AsSpan(cluster * scales.Length, scales.Length);
        for (var i = 0; i < sums.Length; i++)
            sums[i] += sign * double.ConvertToIntegerNative<long>(columns[i][row] * scales[i]);
    }

    /// <summary>The mean of the rows in some consecutive clusters.</summary>
    public double[] Mean(int first, int count, double[] scales)
    {
        double rows = Sizes.Skip(first).Take(count).Sum();
        var mean = new double[scales.Length];
        for (var i = 0; i < mean.Length; i++)
        {
            var sum = Int128.Zero;
            for (var cluster = first; cluster < first + count; cluster++)
                sum += Sums[cluster * mean.Length + i];
            mean[i] = (DoubleDouble.From((BigInteger)sum) / rows).High / scales[i];
        }
        return mean;
    }

    public override Partial Merge(Partial other)
    {
        var (sizes, sums) = (ClusterSums)other;
        for (var i = 0; i < Sizes.Length; i++)
            Sizes[i] += sizes[i];
        for (var i = 0; i < Sums.Length; i++)
            Sums[i] += sums[i];
        return this;
    }
}
