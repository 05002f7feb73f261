using Cluster.Learning.Training;

namespace Cluster.Benchmarks.Learning;

/// <summary>
/// KMeans with its defaults, scored by the inertia per row, and PCA with 10 components, scored by the variance that they explain.
/// </summary>
/// <param name="Name">The task's name.</param>
/// <param name="Rows">The number of training rows.</param>
/// <param name="Columns">The number of features.</param>
/// <param name="Blobs">The number of Gaussian blobs from which the rows are drawn.</param>
/// <param name="Spread">The standard deviation of the blob centers. Within a blob, it is 1.</param>
internal sealed record UnsupervisedTask(string Name, int Rows, int Columns, int Blobs = 40, double Spread = 1)
    : TrainingTask(Name, Rows, Columns)
{
    public override PeerProgram[] Peers =>
    [
        IsPca
            ? PeerProgram.ScikitLearn("decomposition", "PCA(10)") with { Score = "model.explained_variance_ratio_.sum()" }
            : PeerProgram.ScikitLearn("cluster", "KMeans(random_state=1)") with { Score = "model.inertia_ / len(x)" },
    ];

    private bool IsPca => Name.StartsWith("PCA", StringComparison.Ordinal);

    public override Func<double> Train()
    {
        if (IsPca)
            return Run(new PcaTrainer { NComponents = 10 }.Start(Columns)).Ratios.Sum;

        // Include the sample for the silhouette score and the plot, because a user's run always computes it.
        var found = Run(new KMeansTrainer { RandomState = 1 }.Start(Columns));
        Run(ClusterSample.Start(found));
        return () => found.Totals.Inertia / Rows;
    }

    protected override void Fill(Random random)
    {
        var blobs = Array.ConvertAll(Target, _ => random.Next(Blobs));
        foreach (var column in Features)
        {
            double[] centers = [.. Enumerable.Range(0, Blobs).Select(_ => Spread * Normal(random))];
            for (var row = 0; row < column.Length; row++)
                column[row] = centers[blobs[row]] + Normal(random);
        }
    }
}
