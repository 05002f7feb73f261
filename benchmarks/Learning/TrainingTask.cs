using Cluster.Learning.Training;

namespace Cluster.Benchmarks.Learning;

/// <summary>A table and a model to train on it. The tables are made up, the same ones each time.</summary>
/// <param name="Name">What is trained.</param>
/// <param name="Rows">How many rows the table has.</param>
/// <param name="Columns">How many features.</param>
internal sealed record TrainingTask(string Name, int Rows, int Columns)
{
    private const int BlockRows = 65_536;
    private const int TestRows = 2000;

    private FeatureBlock[] _blocks = [];
    private FeatureBlock _test = new(0, [], []);

    /// <summary>The trainings whose times are promised.</summary>
    public static readonly TrainingTask[] All =
    [
        new("least squares", 800_000, 20),
        new("logistic regression", 160_000, 50),
        new("SVC", 16_000, 20),
        new("SVC, 26 classes", 15_000, 16),
        new("forest", 80_000, 20),
        new("forest, 256 bins", 80_000, 20),
    ];

    /// <summary>Whether classes are predicted.</summary>
    public bool IsClassifier => Name != "least squares";

    /// <summary>The features, column by column. After the rows of the table come 2,000 to test with.</summary>
    public double[][] Features { get; private set; } = [];

    /// <summary>What is to be predicted: a number, or the class 0 or 1.</summary>
    public double[] Target { get; private set; } = [];

    /// <summary>Makes the table.</summary>
    public void Make()
    {
        var random = new Random(1);
        Features = [.. Enumerable.Range(0, Columns).Select(_ => new double[Rows + TestRows])];
        Target = new double[Rows + TestRows];
        if (Name.EndsWith("classes", StringComparison.Ordinal))
            MakeClusters(random);
        else
            MakeShapes(random);
        _blocks =
        [
            .. Enumerable.Range(0, (Rows + BlockRows - 1) / BlockRows)
                .Select(number => Block(number * BlockRows, Math.Min(Rows, (number + 1) * BlockRows))),
        ];
        _test = Block(Rows, Rows + TestRows);
    }

    /// <summary>Trains the model here and gives its score on rows that it has not seen.</summary>
    public double Train()
    {
        return Name switch
        {
            "least squares" => Score(LocalTraining.Run(new LinearRegressionTrainer().Start(), _blocks).Predict),
            "logistic regression" => Share(LocalTraining.Run(new LogisticRegressionTrainer().Start(), _blocks).Predict),
            "SVC" or "SVC, 26 classes" => Share(LocalTraining.Run(new SvcTrainer().Start(), _blocks).Predict),
            _ => Share(
                LocalTraining.Run(new ForestClassifierTrainer { RandomState = 1, MaxBins = Name == "forest" ? null : 256 }.Start(), _blocks)
                    .Predict),
        };

        double Score(Func<FeatureBlock, double[]> predict) => new RegressionScore().Add(_test.Target, predict(_test)).R2;

        double Share(Func<FeatureBlock, int[]> predict) =>
            predict(_test).Zip(_test.Target).Count(pair => pair.First == (int)pair.Second) / (double)TestRows;
    }

    private FeatureBlock Block(int from, int to) => new(from, [.. Features.Select(column => column[from..to])], Target[from..to]);

    private void MakeShapes(Random random)
    {
        var weights = Enumerable.Range(0, Columns).Select(_ => Normal(random)).ToArray();
        for (var row = 0; row < Target.Length; row++)
        {
            double sum = 0, squares = 0;
            for (var column = 0; column < Columns; column++)
            {
                var value = Features[column][row] = Normal(random);
                sum += weights[column] * value;
                squares += column < 5 ? value * value : 0;
            }

            // A plane for linear models, a ball for the others, with noise at the border.
            Target[row] = !IsClassifier ? sum + Normal(random)
                : Name == "logistic regression" ? sum + Normal(random) > 0 ? 1 : 0
                : squares + 0.5 * Normal(random) > 4.35 ? 1 : 0;
        }
    }

    // As letters: every class has a few forms, which overlap with those of others.
    private void MakeClusters(Random random)
    {
        var centres = Enumerable.Range(0, 26 * 3).Select(_ => Enumerable.Range(0, Columns).Select(_ => 1.5 * Normal(random)).ToArray())
            .ToArray();
        for (var row = 0; row < Target.Length; row++)
        {
            var form = random.Next(centres.Length);
            Target[row] = form % 26;
            for (var column = 0; column < Columns; column++)
                Features[column][row] = centres[form][column] + Normal(random);
        }
    }

    private static double Normal(Random random) =>
        Math.Sqrt(-2 * Math.Log(1 - random.NextDouble())) * Math.Cos(2 * Math.PI * random.NextDouble());
}
