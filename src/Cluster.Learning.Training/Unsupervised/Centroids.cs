using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>The centers of clusters. As a step, it replaces the features with the distance to each center.</summary>
internal sealed record Centroids(double[][] Centers) : Reducer
{
    public override string[] Names => [.. Centers.Select((_, i) => $"kmeans{i}")];

    protected override int Inputs => Centers[0].Length;

    /// <summary>The nearest center of each row, and the squared distance to it. The caller checks the features.</summary>
    public (int[] Labels, double[] Distances) Assign(FeatureBlock block)
    {
        var (labels, distances, nearest) = (new int[block.Rows], new double[block.Rows], new NearestCenters());
        for (var start = 0; start < block.Rows; start += NearestCenters.Rows)
        {
            var rows = Math.Min(NearestCenters.Rows, block.Rows - start);
            nearest.Find(Centers, block.Columns, start, rows);
            for (var row = 0; row < rows; row++)
                (labels[start + row], distances[start + row]) = ((int)nearest.Labels[row], nearest.Squares[row]);
        }
        return (labels, distances);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public ClusterTotals Measure(FeatureBlock block)
    {
        var nearest = new NearestCenters();
        var totals = new ClusterTotals(new ExactTotal(), new long[Centers.Length], new ulong[Centers.Length]);
        for (var row = 0; row < block.Rows; row++)
        {
            var place = row % NearestCenters.Rows;
            if (place == 0)
                nearest.Find(Centers, block.Columns, row, Math.Min(NearestCenters.Rows, block.Rows - row));
            var mixed = unchecked((ulong)(block.FirstRow + row + 1) * 0x9E3779B97F4A7C15);
            totals.Members[nearest.Labels[place]] ^= unchecked((mixed ^ (mixed >> 32)) * 0x9E3779B97F4A7C15);
            totals.Sizes[nearest.Labels[place]]++;
            totals.Distances.Add(nearest.Squares[place]);
        }
        return totals;
    }

    protected override double[][] Reduce(FeatureBlock block) => Array.ConvertAll(Centers, center =>
    {
        var distances = new double[block.Rows];
        Distances.To(center, block.Columns, 0, distances);
        Distances.TakeRoots(distances);
        return distances;
    });
}

/// <summary>How some rows fall into clusters.</summary>
/// <param name="Distances">The sum of their squared distances to the nearest center.</param>
/// <param name="Sizes">The number of rows in each cluster.</param>
/// <param name="Members">A hash of the row numbers in each cluster.</param>
internal sealed record ClusterTotals(ExactTotal Distances, long[] Sizes, ulong[] Members) : Partial
{
    public double Inertia => Distances.Mean(1);

    public override Partial Merge(Partial other)
    {
        var totals = (ClusterTotals)other;
        Distances.Add(totals.Distances);
        for (var i = 0; i < Sizes.Length; i++)
        {
            Sizes[i] += totals.Sizes[i];
            Members[i] ^= totals.Members[i];
        }
        return this;
    }
}
