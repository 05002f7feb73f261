using Cluster.Learning.Training;

namespace Cluster.Benchmarks.Learning;

/// <summary>
/// KMeans with its defaults, scored by the inertia per row, and PCA with 10 components, scored by the variance that they explain.
/// </summary>
/// <param name="Name">What is trained.</param>
/// <param name="Rows">How many rows the table has.</param>
/// <param name="Columns">How many features.</param>
/// <param name="Blobs">Around how many points the rows lie.</param>
/// <param name="Spread">The standard deviation of these points. That of a blob is 1.</param>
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

        // A user always pays for the silhouette and the picture.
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
