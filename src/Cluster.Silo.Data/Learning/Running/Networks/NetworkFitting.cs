using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>
/// Trains a network. Each step is a round: the silos compute the gradients of their shards, and the driver changes the weights.
/// </summary>
internal sealed class NetworkFitting(Trainer trainer, NeuralNet options)
{
    private readonly Learner _learner = trainer.Learner;
    private readonly CancellationToken _cancellation = trainer.CancellationToken;
    private readonly NetworkShape _shape = new(options.Network, trainer.View.Features.Width, Classes: (int)trainer.View.Target!.Others);

    public async Task<NetworkPredictor> RunAsync()
    {
        var (view, rows) = (trainer.View, (await trainer.RunAsync(new NetworkTraining.CheckPass())).Rows);
        TableView? validation = null;
        if (options.EarlyStopping)
        {
            var (train, test) = await SetAsideAsync();
            (view, validation) = (_learner.Subset(view, train, isTest: false), _learner.Subset(view, test, isTest: true));
            rows = train.Length;
        }

        var part = _learner.NextPart();
        var training = (_learner.Recall<NetworkTraining>(part) as Trained<NetworkTraining>)?.Model
            ?? await Task.Run(() => NetworkTraining.Start(options, _shape, rows, _learner.Services.Networks), _cancellation);
        int[] shards = [.. Enumerable.Range(0, training.Batches.Shards)];
        while (training.Step < training.Steps)
        {
            _learner.Step = $"epoch {training.LossCurve.Length + 1} of {options.MaxEpochs}";
            _learner.BeginRound(_learner.Step, training.Loss);
            var sums = await trainer.Workers.ComputeAsync(
                new GradientWork(view, _shape, training.State, training.Batches, training.Step), shards, shards.Length, _cancellation);
            training = await Task.Run(() => training.After((ShardSums)sums!), _cancellation);
            if (validation is not null && training.Scores.Length < training.LossCurve.Length)
                training = training.AfterScore(await ScoreAsync(validation, training), options);
            await _learner.Journal.ReplaceAsync(new NotedStep(part, _learner.Rounds, new Trained<NetworkTraining>(training)));
        }
        return new NetworkPredictor(_learner.Services.Networks, _shape, training.Best ?? training.State, training.LossCurve)
        {
            ValidationScores = training.Scores,
        };
    }

    private async Task<RowSplit> SetAsideAsync()
    {
        if (options is not { ValidationFraction: > 0 and < 1, NIterNoChange: >= 1, Tol: >= 0 })
        {
            throw new TableException(
                "EarlyStopping needs a ValidationFraction between 0 and 1, an NIterNoChange of 1 or more, and a Tol of 0 or more.");
        }
        // The targets are too large to journal at every step, so a new driver gathers them again. That must not reset the reported round.
        int[] parts = [.. Enumerable.Range(0, trainer.View.Source.Parts.Length)];
        var targets = (Predictions)(await trainer.Workers.ComputeAsync(new TargetsWork(trainer.View), parts, parts.Length, _cancellation))!;
        return await Task.Run(
            () => Split([.. targets.Parts.OrderBy(part => part.FirstRow).SelectMany(part => part.Values)]), _cancellation);
    }

    private RowSplit Split(double[] targets)
    {
        if (RowPart.Select(trainer.View.Source.Rows, trainer.View.Selections) is { } rows)
            targets = Array.ConvertAll(Learner.Places(rows), place => targets[place]);
        var classes = _shape.Classes == 0 ? null : Array.ConvertAll(targets, target => (int)target);
        var counts = (classes ?? []).CountBy(number => number).Select(count => count.Value).ToList();
        if (counts.Contains(1))
            throw new TableException("A class has a single row, which EarlyStopping cannot divide. Remove it, or turn EarlyStopping off.");
        var (aside, fewest) = ((int)Math.Ceiling(options.ValidationFraction * targets.Length), Math.Max(2, counts.Count));
        if (Math.Min(aside, targets.Length - aside) < fewest)
        {
            throw new TableException(
                $"EarlyStopping sets {aside:N0} of {targets.Length:N0} rows aside, and needs {fewest} on each side. "
                + "Change ValidationFraction, or turn EarlyStopping off.");
        }

        var split = Splits.TrainTest(targets.Length, options.RandomState, options.ValidationFraction, classes: classes);
        // Such rows give every epoch the same score, and the first one would count as the best.
        return Array.TrueForAll(split.Test, row => targets[row] == targets[split.Test[0]])
            ? throw new TableException(
                "All rows that EarlyStopping sets aside have the same target. Raise ValidationFraction, or turn EarlyStopping off.")
            : split;
    }

    private async Task<double> ScoreAsync(TableView validation, NetworkTraining training)
    {
        var model = new NetworkPredictor(_learner.Services.Networks, _shape, training.State, []);
        var work = new ScoreWork(validation, model, _shape.Classes);
        var comparison = (Comparison)(await _learner.ComputeAsync(trainer.Workers, work, validation.Source, training.Loss))!;
        return comparison.Classes?.Accuracy ?? comparison.Numbers!.R2;
    }

    private sealed record TargetsWork(TableView View) : ViewWork(View)
    {
        protected override Partial Compute(FeatureBlock block) => new Predictions([new Prediction(block.FirstRow, block.Target)]);
    }
}
