using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>Cluster statistics from a sample of the rows.</summary>
/// <param name="Silhouette">The mean silhouette coefficient; null unless there are at least two clusters, and more rows than that.</param>
/// <param name="Rows">Some of the sampled rows, for a scatter plot.</param>
/// <param name="Centers">The centers in the same plot.</param>
internal sealed record ClusterSample(double? Silhouette, PlanePoint[] Rows, PlanePoint[] Centers)
{
    /// <summary>The silhouette compares each sampled row with all others.</summary>
    public const int MaxRows = 2000;

    private const int MaxPoints = 500;

    /// <summary>Approximate axes are good enough for plotting a wider table.</summary>
    private const int MaxRank = 100;

    public static TrainingStep<ClusterSample> Start(Clustering clustering) =>
        new SamplePass(clustering.Model, PickedRows.Sample(clustering.Totals.Sizes.Sum(), MaxRows));

    private static double? SilhouetteOf(FeatureBlock sample, int[] labels)
    {
        var sizes = labels.CountBy(label => label).ToDictionary();
        if (sizes.Count < 2 || sizes.Count == labels.Length)
            return null;
        var (distances, sums, total) = (new double[labels.Length], new double[labels.Max() + 1], 0.0);
        foreach (var (row, label) in labels.Index().Where(row => sizes[row.Item] > 1))
        {
            Distances.To(PickedRow.Of(sample, row).Values, sample.Columns, 0, distances);
            SumRoots(distances, labels, sums);
            var own = sums[label] / (sizes[label] - 1);
            var next = sizes.Where(size => size.Key != label).Min(size => sums[size.Key] / size.Value);
            total += next == own ? 0 : (next - own) / Math.Max(own, next);
        }
        return total / labels.Length;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void SumRoots(double[] squares, int[] labels, double[] sums)
    {
        Distances.TakeRoots(squares);
        Array.Clear(sums);
        for (var row = 0; row < labels.Length; row++)
            sums[labels[row]] += squares[row];
    }

    private sealed record SamplePass(Centroids Model, long[] Numbers) : Pass<ClusterSample, PickedRows>
    {
        protected override PickedRows ComputeBlock(FeatureBlock block) => PickedRows.Of(block, Numbers);

        protected override TrainingStep<ClusterSample> Next(PickedRows merged)
        {
            var sample = merged.ToBlock();
            var (labels, scatter) = (Model.Assign(sample).Labels, ScatterTree.Of(sample).Finish());
            var plane = new Projection(scatter.Means, [.. PrincipalAxes.Of(scatter, MaxRank).Take(2).Select(axis => axis.Axis)]);
            var points = Place(sample, row => labels[row]);
            return new Trained<ClusterSample>(new ClusterSample(
                SilhouetteOf(sample, labels),
                Array.ConvertAll(PickedRows.Sample(points.Length, MaxPoints), row => points[row]),
                Place(new PickedRows([.. Model.Centers.Select((center, i) => new PickedRow(i, center))]).ToBlock(), row => row)));

            PlanePoint[] Place(FeatureBlock rows, Func<int, int> cluster)
            {
                var axes = rows.Columns.Length > 2 ? plane.Transform(rows).Columns : rows.Columns;
                return [.. axes[0].Select((x, row) => new PlanePoint(x, axes.Length > 1 ? axes[1][row] : 0, cluster(row)))];
            }
        }
    }
}

internal readonly record struct PlanePoint(double X, double Y, int Cluster);
