using Cluster.Formats;
using Cluster.Learning.Onnx;
using Cluster.Learning.Training;
using Cluster.Silo;

namespace Cluster.Learning.Running;

/// <summary>The training behind <see cref="HistGradientBoosting"/>. An iteration counts as one round of the journal.</summary>
internal sealed class BoostingTraining(HistGradientBoosting options, Trainer trainer)
{
    /// <summary>The targets and weights of all rows must fit one result.</summary>
    private const int MaxRows = 50_000_000;

    /// <summary>A round's messages cost about as much as histograms of this size.</summary>
    private const double RoundBytes = 100_000;

    private readonly Learner _learner = trainer.Learner;
    private readonly TableView _view = trainer.View;

    private readonly BoostingSettings _settings = new(options.IsClassifier)
    {
        LearningRate = options.LearningRate,
        MaxIter = options.MaxIter,
        MaxLeafNodes = options.MaxLeafNodes,
        MaxDepth = options.MaxDepth,
        MinSamplesLeaf = options.MinSamplesLeaf,
        L2Regularization = options.L2Regularization,
        MaxBins = options.MaxBins,
        EarlyStopping = options.EarlyStopping,
        ValidationFraction = options.ValidationFraction,
        NIterNoChange = options.NIterNoChange,
        Tol = options.Tol,
        RandomState = options.RandomState ?? (uint)Random.Shared.Next(),
    };

    private LearningServices Services => _learner.Services;

    public async Task<Predictor> RunAsync()
    {
        _settings.Check();
        var plan = await StepAsync("bins", PlanAsync);
        var leaves = Math.Min(plan.Rows / 2 / options.MinSamplesLeaf, 1 << Math.Min(options.MaxDepth ?? 30, 30));
        CheckMemory(Math.Min(leaves, options.MaxLeafNodes ?? leaves) * plan.HistogramBytes, "histograms", "Lower MaxLeafNodes or MaxBins");

        var bytes = (plan.Rows + plan.Validation.Length) * BoostingShard.BytesPerRow(plan.Features.Length, plan.Loss.Baseline.Length);
        var size = bytes > Services.Options.MemoryBytes ? long.MaxValue : SizeOf(plan);
        var silos = Services.SilosFor(size, Services.Hosts.Active.Count);
        var shards = CountShards(plan.Rows, plan.Features.Length, bytes, silos, Services.Threads, Services.Options);
        var table = new ShardedTable(_view, plan, shards, size);
        var booster = new Booster(_settings, plan, order => AskAsync(new ShardWork(table, order)), ahead: (silos > 1 ? 2 : 1) / 3.0);
        for (var (number, nodes) = (0, 0L); !booster.IsDone; number++)
        {
            var iteration = await StepAsync($"boosting, {number} of {options.MaxIter}", booster.NextAsync);
            booster.Add(iteration);
            _learner.CheckSize((nodes += iteration.Trees.Sum(tree => tree.Length)) * BoostingGraph.MinNodeBytes);
        }
        return new BoostingPredictor(booster.Model, [.. booster.Losses], booster.StopsEarly) { StoppedTooSoon = booster.StoppedTooSoon };
    }

    // Restores a step from the previous driver's journal, or computes it off the grain's scheduler and journals it.
    private async Task<T> StepAsync<T>(string name, Func<Task<T>> compute)
    {
        var part = _learner.NextPart();
        if (_learner.Recall<T>(part) is Trained<T> noted)
            return noted.Model;
        _learner.BeginRound(name);
        var result = await Task.Run(compute, trainer.CancellationToken);
        _learner.Journal.Note(new NotedStep(part, _learner.Rounds, new Trained<T>(result)));
        return result;
    }

    private Task<BoostingPlan> PlanAsync()
    {
        var (source, features) = (_view.Source, _view.Features);
        var selected = RowPart.Select(source.Rows, _view.Selections);
        var rows = selected?.Length ?? source.Rows;
        if (rows > MaxRows)
            throw new TableException($"Gradient boosting takes up to {MaxRows:N0} rows, and the table has {rows:N0}. Train on a sample.");
        int?[] categories = [.. Enumerable.Range(0, features.Width).Select(features.CategoriesOf)];
        var width = categories.Sum(count => FeatureBins.PagesOf(count ?? 0).Count());
        var bytes = rows * BoostingShard.BytesPerRow(width, _view.Target!.Others is > 2 and var classes ? (int)classes : 1);
        CheckMemory(bytes / Services.Hosts.Active.Count, "rows", "Add silos, use fewer rows or columns");

        return BoostingPlan.MakeAsync(_settings, categories, selected is null ? null : Learner.Places(selected), async pass =>
            (ColumnPieces)await ComputeAsync(new PassWork<ColumnPieces>(_view, pass), source.Parts.Length));
    }

    // A binned value takes one byte. Larger histograms need more values per silo to justify sending them.
    private static long SizeOf(BoostingPlan plan) =>
        (long)(2 * RoundBytes / (RoundBytes + plan.HistogramBytes) * (plan.Rows + plan.Validation.Length) * plan.Features.Length);

    // A shard has the values of about eight blocks or more: with fewer, its histograms would cost more than its rows.
    // A narrow table of many classes has few values, but its scores may need the memory of all silos.
    internal static int CountShards(int rows, int features, long bytes, int silos, int threads, ClusterLearningOptions limits)
    {
        var worthwhile = Math.Max((long)rows * features / limits.BlockBytes, bytes > limits.MemoryBytes ? silos : 1);
        var shards = (int)Math.Min(worthwhile, Math.Min(rows, silos * threads));
        return shards > silos ? shards - shards % silos : shards;
    }

    private void CheckMemory(long bytes, string what, string remedy)
    {
        if (bytes > Services.Options.MemoryBytes)
        {
            throw new TableException(
                $"Gradient boosting needs up to {(bytes >> 20) + 1:N0} MB for {what} on a silo, and the limit is "
                + $"{Services.Options.MemoryBytes >> 20:N0} MB. {remedy}, or raise Cluster:Learning:MemoryBytes.");
        }
    }

    // Handing a single shard to another thread would take longer than its work.
    private Task<Partial> AskAsync(ShardWork work) => work.Table.Shards == 1
        ? Task.FromResult(work.Compute(0, trainer.Workers.Here, trainer.CancellationToken))
        : ComputeAsync(work, work.Table.Shards);

    private async Task<Partial> ComputeAsync(Work work, int units) =>
        await trainer.Workers.ComputeAsync(work, [.. Enumerable.Range(0, units)], units, isDirect: true, trainer.CancellationToken)
        ?? throw new TableException("The table has no rows to learn from.");
}
