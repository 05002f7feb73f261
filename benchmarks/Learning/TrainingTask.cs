using System.Runtime.InteropServices;
using Cluster.Learning.Training;

namespace Cluster.Benchmarks.Learning;

/// <summary>A model to train on a synthetic table, which is generated from a fixed seed.</summary>
/// <param name="Name">The task's name.</param>
/// <param name="Rows">The number of training rows.</param>
/// <param name="Columns">The number of features.</param>
internal abstract record TrainingTask(string Name, int Rows, int Columns)
{
    private const int BlockRows = 65_536;

    /// <summary>The tasks that have performance targets.</summary>
    public static readonly TrainingTask[] All =
    [
        new EstimatorTask("least squares", 800_000, 20),
        new EstimatorTask("logistic regression", 160_000, 50),
        new EstimatorTask("logistic regression, 10 classes", 10_000, 400),
        new EstimatorTask("SVC", 16_000, 20),
        new EstimatorTask("SVC, 26 classes", 15_000, 16),
        new EstimatorTask("tree", 80_000, 20),
        new EstimatorTask("regression tree", 80_000, 20),
        new EstimatorTask("forest", 80_000, 20),
        new EstimatorTask("forest, 256 bins", 80_000, 20),
        new BoostingTask("boosting", 1),
        new BoostingTask("boosting, all cores", Environment.ProcessorCount),
        new TextTask(IsBayes: true),
        new TextTask(IsBayes: false),
        new UnsupervisedTask("KMeans", 1_000_000, 20),
        new UnsupervisedTask("KMeans, separate blobs", 1_000_000, 20, Blobs: 8, Spread: 5),
        new UnsupervisedTask("PCA", 1_000_000, 20),
        new UnsupervisedTask("PCA, wide", 50_000, 400),
    ];

    /// <summary>The features, column by column. The test rows come after the rows of the table.</summary>
    public double[][] Features { get; private set; } = [];

    /// <summary>The value to predict for each row: a number or a class index.</summary>
    public double[] Target { get; private set; } = [];

    /// <summary>The thread count for Cluster and its peers. A peer's idle threads spin, so one thread is its best case.</summary>
    public virtual int Threads => 1;

    /// <summary>The Python programs that train the same model.</summary>
    public abstract PeerProgram[] Peers { get; }

    protected virtual int TestRows => 2000;

    protected FeatureBlock[] Blocks { get; private set; } = [];

    protected FeatureBlock Test { get; private set; } = new(0, [], []);

    /// <summary>Generates the table.</summary>
    public void Make()
    {
        Features = [.. Enumerable.Range(0, Columns).Select(_ => new double[Rows + TestRows])];
        Target = new double[Rows + TestRows];
        Fill(new Random(1));
        Blocks =
        [
            .. Enumerable.Range(0, (Rows + BlockRows - 1) / BlockRows)
                .Select(number => Block(number * BlockRows, Math.Min(Rows, (number + 1) * BlockRows))),
        ];
        Test = Block(Rows, Rows + TestRows);
    }

    /// <summary>Writes the table into the folder in which the peers run.</summary>
    public virtual void Write(string folder)
    {
        using var stream = File.Create(Path.Combine(folder, "table.bin"));
        foreach (var column in Features.Append(Target))
            stream.Write(MemoryMarshal.AsBytes(column.AsSpan()));
    }

    /// <summary>Trains the model in this process. Returns a function that scores it, which is not timed.</summary>
    public abstract Func<double> Train();

    /// <summary>Fills <see cref="Features"/> and <see cref="Target"/>.</summary>
    protected abstract void Fill(Random random);

    protected TModel Run<TModel>(TrainingStep<TModel> start) => LocalTraining.Run(start, Blocks, Threads);

    protected Func<double> R2(Func<FeatureBlock, double[]> predict) => () => new RegressionScore().Add(Test.Target, predict(Test)).R2;

    protected Func<double> Accuracy(Func<FeatureBlock, int[]> predict) =>
        () => predict(Test).Zip(Test.Target).Count(pair => pair.First == (int)pair.Second) / (double)TestRows;

    protected static double Normal(Random random) =>
        Math.Sqrt(-2 * Math.Log(1 - random.NextDouble())) * Math.Cos(2 * Math.PI * random.NextDouble());

    private FeatureBlock Block(int from, int to) => new(from, [.. Features.Select(column => column[from..to])], Target[from..to]);
}
