namespace Cluster.Learning;

/// <summary>The optimizer of a <see cref="NeuralNet"/>. The update rules and their remaining settings follow PyTorch.</summary>
public enum NeuralNetOptimizer
{
    /// <summary><c>torch.optim.Adam</c>.</summary>
    Adam,

    /// <summary><c>torch.optim.SGD</c>.</summary>
    Sgd,
}

/// <summary>
/// A TorchSharp network that the silos train together. The silos register the network by name with <c>AddTorchNetwork</c>, from the
/// <c>Cluster.Learning.Torch</c> package; the client does not need Torch. The model is bit-for-bit identical for any number of silos, as
/// long as they have the same kind of processor.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.NeuralNet")]
public abstract record NeuralNet : Estimator
{
    private protected NeuralNet(string network)
    {
        ArgumentException.ThrowIfNullOrEmpty(network);
        Network = network;
    }

    /// <summary>Gets the name under which the network is registered on the silos.</summary>
    [Id(0)]
    public string Network { get; init; }

    /// <summary>Gets the number of passes over the training rows. With 0, the model keeps its initial weights. The default is 10.</summary>
    [Id(1)]
    public int MaxEpochs { get; init; } = 10;

    /// <summary>
    /// Gets the approximate number of rows per step, across all silos. An epoch's rows are divided evenly among its steps. The default is
    /// 128.
    /// </summary>
    [Id(2)]
    public int BatchSize { get; init; } = 128;

    /// <summary>
    /// Gets the number of shards into which the rows are divided, which is how many cores can work in parallel. Changing it changes the
    /// model. 1 to 1,024; the default is 8.
    /// </summary>
    [Id(3)]
    public int Shards { get; init; } = 8;

    /// <summary>Gets the optimizer. The default is Adam.</summary>
    [Id(4)]
    public NeuralNetOptimizer Optimizer { get; init; }

    /// <summary>Gets the optimizer's <c>lr</c>. The default is 0.001.</summary>
    [Id(5)]
    public double LearningRate { get; init; } = 0.001;

    /// <summary>Gets the <c>momentum</c> of <see cref="NeuralNetOptimizer.Sgd"/>. At least 0 and less than 1.</summary>
    [Id(6)]
    public double Momentum { get; init; }

    /// <summary>Gets the optimizer's <c>weight_decay</c>.</summary>
    [Id(7)]
    public double WeightDecay { get; init; }

    /// <summary>Gets the seed for the initial weights, the row order and dropout. The default is a new seed each time.</summary>
    [Id(8)]
    public uint? RandomState { get; init; }

    /// <summary>
    /// Gets the initial weights, as the contents of a file written by <c>torch.save(model.state_dict(), path)</c>. By default, the initial
    /// weights are random.
    /// </summary>
    [Id(9)]
    public ReadOnlyMemory<byte> StateDict { get; init; }

    /// <summary>
    /// Gets whether to set rows aside, score them after each epoch, and stop when the score no longer improves, as scikit-learn's
    /// <c>MLPClassifier</c> does. The model has the weights of the best epoch. <see cref="MaxEpochs"/> must exceed
    /// <see cref="NIterNoChange"/> by more than 2 for training to end sooner.
    /// </summary>
    [Id(10)]
    public bool EarlyStopping { get; init; }

    /// <summary>Gets the fraction of the rows that <see cref="EarlyStopping"/> sets aside. The default is 0.1.</summary>
    [Id(11)]
    public double ValidationFraction { get; init; } = 0.1;

    /// <summary>Gets how many epochs in a row without improvement <see cref="EarlyStopping"/> tolerates. The default is 10.</summary>
    [Id(12)]
    public int NIterNoChange { get; init; } = 10;

    /// <summary>Gets the smallest gain in the score that <see cref="EarlyStopping"/> counts. The default is 0.0001.</summary>
    [Id(13)]
    public double Tol { get; init; } = 1e-4;

    internal override Estimator WithRandomState(uint randomState) => this with { RandomState = RandomState ?? randomState };
}

/// <summary>A network that outputs one logit per class, trained with cross-entropy loss.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.NeuralNetClassifier")]
public sealed record NeuralNetClassifier : NeuralNet
{
    /// <summary>Creates an estimator for the network that the silos registered under the given name.</summary>
    public NeuralNetClassifier(string network) : base(network)
    {
    }

    internal override bool IsClassifier => true;
}

/// <summary>A network that outputs one number, trained with mean squared error loss.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.NeuralNetRegressor")]
public sealed record NeuralNetRegressor : NeuralNet
{
    /// <summary>Creates an estimator for the network that the silos registered under the given name.</summary>
    public NeuralNetRegressor(string network) : base(network)
    {
    }
}
