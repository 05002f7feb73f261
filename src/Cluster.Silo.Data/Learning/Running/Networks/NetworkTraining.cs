using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>The complete state of a network's training between steps. Another driver can resume from it.</summary>
/// <param name="Batches">The rows of each step.</param>
/// <param name="Steps">How many steps the training takes.</param>
/// <param name="State">The weights.</param>
/// <param name="Optimizer">The optimizer with its state.</param>
internal sealed record NetworkTraining(Batches Batches, int Steps, NetworkState State, Optimizer Optimizer)
{
    /// <summary>The weights and Adam's two numbers for each must fit into one note of the <see cref="Journal"/>.</summary>
    private const int MaxNumbers = 5_000_000;

    /// <summary>BatchNorm sees the rows of one shard, and the statistics of fewer rows are too noisy to learn from.</summary>
    private const int MinNormalizedRows = 8;

    /// <summary>How many steps are done.</summary>
    public int Step { get; private init; }

    /// <summary>The mean loss of the last step.</summary>
    public double? Loss { get; private init; }

    /// <summary>The mean loss of each epoch that is done.</summary>
    public double[] LossCurve { get; private init; } = [];

    /// <summary>The score of the validation rows after each epoch.</summary>
    public double[] Scores { get; private init; } = [];

    /// <summary>The earliest weights that reached the highest score; null without early stopping.</summary>
    public NetworkState? Best { get; private init; }

    private double EpochLoss { get; init; }

    private int EpochsWithoutGain { get; init; }

    /// <summary>The training before its first step.</summary>
    /// <exception cref="TableException">A setting is out of range, or the network is missing or too large.</exception>
    public static NetworkTraining Start(NeuralNet options, NetworkShape shape, long rows, NetworkRegistry networks)
    {
        Check(options.BatchSize >= 1, $"BatchSize is {options.BatchSize}. Give 1 or more.");
        Check(options.Shards is >= 1 and <= 1024, $"Shards is {options.Shards}. Give 1 to 1,024.");
        Check(options.LearningRate > 0, $"LearningRate is {options.LearningRate}. Give a number above 0.");
        Check(options.WeightDecay >= 0, $"WeightDecay is {options.WeightDecay}. Give 0 or more.");
        Check(options.Momentum is >= 0 and < 1, $"Momentum is {options.Momentum}. Give a number from 0 to below 1.");
        Check(options.Momentum == 0 || options.Optimizer == NeuralNetOptimizer.Sgd,
            "Adam takes no Momentum. Leave it out, or set Optimizer to Sgd.");
        var steps = checked((int)((rows + options.BatchSize - 1) / options.BatchSize));
        Check(options.MaxEpochs >= 0 && options.MaxEpochs <= int.MaxValue / steps,
            $"MaxEpochs is {options.MaxEpochs}. Give 0 to {int.MaxValue / steps:N0}.");

        var seed = options.RandomState!.Value;
        var network = networks.Find(shape);
        var state = network.Create(seed, options.StateDict);
        Check(
            Array.TrueForAll(state.Weights, float.IsFinite) && !Array.Exists(state.Buffers, float.IsNaN),
            $"Network '{shape.Name}' starts with weights or buffers that are NaN or infinite. Check its StateDict and its initialization.");
        var (count, all) = (state.Weights.Length, state.Weights.Length + state.Buffers.Length);
        Check(all <= MaxNumbers,
            $"Network '{shape.Name}' has {all:N0} parameters and buffers; up to {MaxNumbers:N0} can be trained. Make it smaller.");
        Optimizer optimizer = options.Optimizer == NeuralNetOptimizer.Sgd
            ? new Sgd(options.LearningRate, options.WeightDecay, options.Momentum, new float[count])
            : new Adam(options.LearningRate, options.WeightDecay, new float[count], new float[count]);

        // No more shards than a step has rows, so that each has some in every step.
        var shards = rows / steps;
        if (network.NormalizesRows && options.MaxEpochs > 0)
        {
            Check(shards > 1, $"Network '{shape.Name}' has BatchNorm1d, which cannot train on a step of one row. Raise BatchSize.");
            shards = Math.Max(1, shards / MinNormalizedRows);
        }
        var batches = new Batches(rows, (int)Math.Min(options.Shards, shards), steps, seed);
        return new NetworkTraining(batches, options.MaxEpochs * steps, state, optimizer);
    }

    /// <summary>The training after a step with the gradients of all shards.</summary>
    /// <exception cref="TableException">The training has diverged.</exception>
    public NetworkTraining After(ShardSums sums)
    {
        var gradient = sums.Total();
        var (weights, optimizer) = Optimizer.Step(State.Weights, gradient);
        if (!double.IsFinite(gradient.Loss) || !Array.TrueForAll(weights, float.IsFinite))
        {
            throw new TableException(
                $"The training diverged in step {Step + 1}: the loss or a weight is not finite. "
                + $"Lower LearningRate, or put a StandardScaler into the pipeline.");
        }
        // A mask may hold infinities from the start.
        if (gradient.Buffers.Where((value, i) => !float.IsFinite(value) && value != State.Buffers[i]).Any())
        {
            throw new TableException(
                $"The training diverged in step {Step + 1}: a buffer, such as BatchNorm's running_var, is not finite. "
                + "Raise BatchSize, lower Shards, or put a StandardScaler into the pipeline.");
        }
        var (epochLoss, endsEpoch) = (EpochLoss + gradient.Loss, (Step + 1) % Batches.StepsPerEpoch == 0);
        return this with
        {
            Step = Step + 1,
            State = State with { Weights = weights, Buffers = gradient.Buffers },
            Optimizer = optimizer,
            Loss = gradient.Loss / gradient.Rows,
            EpochLoss = endsEpoch ? 0 : epochLoss,
            LossCurve = endsEpoch ? [.. LossCurve, epochLoss / Batches.Rows] : LossCurve,
        };
    }

    /// <summary>The training after the validation of an epoch. It may end there, by the rule of scikit-learn's networks.</summary>
    public NetworkTraining AfterScore(double score, NeuralNet options)
    {
        var best = Scores.Append(double.NegativeInfinity).Max();
        var withoutGain = score < best + options.Tol ? EpochsWithoutGain + 1 : 0;
        return this with
        {
            Scores = [.. Scores, score],
            Best = score > best ? State : Best,
            EpochsWithoutGain = withoutGain,
            Steps = withoutGain > options.NIterNoChange ? Step : Steps,
        };
    }

    private static void Check(bool holds, string otherwise)
    {
        if (!holds)
            throw new TableException(otherwise);
    }

    /// <summary>Counts the rows, and refuses missing and infinite values.</summary>
    internal sealed record CheckPass : Pass<TableRange, TableRange>
    {
        protected override TableRange ComputeBlock(FeatureBlock block) => TableRange.Of(block);

        protected override TrainingStep<TableRange> Next(TableRange merged)
        {
            merged.CheckAll();
            return new Trained<TableRange>(merged);
        }
    }
}
