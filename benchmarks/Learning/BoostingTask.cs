using Cluster.Learning.Training;

namespace Cluster.Benchmarks.Learning;

/// <summary>Gradient boosting of two classes: 100 trees of 31 leaves on 255 bins, the defaults of all contenders.</summary>
internal sealed record BoostingTask(string Name, int Cores) : TrainingTask(Name, 1_000_000, 28)
{
    public override int Threads => Cores;

    public override PeerProgram[] Peers =>
    [
        PeerProgram.ScikitLearn("ensemble", "HistGradientBoostingClassifier(early_stopping=False, random_state=1)"),
        new("lightgbm", "import lightgbm", $"lightgbm.LGBMClassifier(n_jobs={Cores}, verbose=-1).fit(x, y)"),
    ];

    protected override int TestRows => 100_000;

    public override Func<double> Train()
    {
        var settings = new BoostingSettings(IsClassifier: true) { EarlyStopping = false, RandomState = 1 };
        var model = LocalBoosting.RunAsync(settings, Blocks, Threads).GetAwaiter().GetResult();
        return Accuracy(block => Array.ConvertAll(model.Predict(block), number => (int)number));
    }

    // The target is a noisy sum of sines and products of neighboring features, with decreasing weights.
    protected override void Fill(Random random)
    {
        for (var row = 0; row < Target.Length; row++)
        {
            double sum = Normal(random), previous = 0;
            for (var column = 0; column < Columns; column++)
            {
                var value = Features[column][row] = Normal(random);
                (sum, previous) = (sum + (Math.Sin(2 * value) + value * previous / 2) * 4 / (column + 4), value);
            }
            Target[row] = sum > 0 ? 1 : 0;
        }
    }
}
