namespace Cluster.Learning.Training;

/// <summary>The result of one iteration.</summary>
/// <param name="Trees">A tree for each score. None in iteration 0, which only measures the baseline.</param>
/// <param name="Largest">The largest derivatives after these trees.</param>
/// <param name="Loss">The mean loss after them, if it was measured. See <see cref="Booster.Losses"/>.</param>
internal sealed record BoostingIteration(BoostedNode[][] Trees, RowGradient[] Largest, double? Loss);

/// <summary>Drives gradient boosting. It works on histograms, never on rows.</summary>
/// <param name="settings">The settings.</param>
/// <param name="plan">The plan that the shards were made with.</param>
/// <param name="ask">Sends a request to all shards and merges their responses.</param>
/// <param name="ahead">The fraction of a tree's remaining splits to speculate on. More saves requests but wastes histograms.</param>
internal sealed class Booster(BoostingSettings settings, BoostingPlan plan, Func<ShardOrder, Task<Partial>> ask, double ahead = 1.0 / 3)
{
    private const int NodesPerOrder = 50_000;

    private readonly List<BoostedNode[]> _trees = [];
    private readonly List<double> _losses = [];
    private RowGradient[] _largest = [];
    private int _sent;

    public int Iterations => _trees.Count / plan.Loss.Baseline.Length;

    /// <summary>
    /// With early stopping, the validation loss of the baseline and after each iteration. Without, the training loss of the baseline, after
    /// 1, 2, 4 and so on iterations, and at the end, which is enough to notice divergence.
    /// </summary>
    public IReadOnlyList<double> Losses => _losses;

    /// <summary>The trees so far. Their nodes refer to the columns of a block.</summary>
    public BoostedModel Model => new(plan.Loss, [.. _trees.Select(tree => Array.ConvertAll(tree, node =>
        node with { Feature = plan.Features[node.Feature].Column, FirstCode = plan.Features[node.Feature].Page ?? 0 }))]);

    public bool StopsEarly => plan.Validation.Length > 0;

    public bool IsDone => Iterations == settings.MaxIter
        || (StopsEarly && _losses.Count > settings.NIterNoChange
            && _losses.TakeLast(settings.NIterNoChange).Min() >= _losses[^(settings.NIterNoChange + 1)] - settings.Tol);

    /// <summary>Whether the training stopped early only because its losses are small beside <see cref="BoostingSettings.Tol"/>.</summary>
    public bool StoppedTooSoon => Iterations < settings.MaxIter
        && _losses[^1] < 0.9 * _losses[^(settings.NIterNoChange + 1)] && _losses[^1] > 1e-3 * _losses[0];

    /// <summary>Computes the next iteration, which the caller then adds.</summary>
    public async Task<BoostingIteration> NextAsync()
    {
        var grown = new List<BoostedNode[]>();
        foreach (var largest in _largest)
        {
            var grower = new LeafGrower(settings, plan, GradientUnits.For(largest, plan.Rows), ahead, async wanted =>
                ((ShardHistograms)await AskAsync(grown, wanted).ConfigureAwait(false)).Nodes);
            grown.Add(await grower.GrowAsync().ConfigureAwait(false));
            if (Array.Exists(grown[^1], node => node.IsLeaf && !float.IsFinite((float)node.Value)))
                throw new ArithmeticException("The scores exceed 3e38, the limit of gradient boosting. Lower LearningRate.");
        }
        var number = grown.Count == 0 ? 0 : Iterations + 1;
        var isReported = number == 0 || int.IsPow2(number) || number == settings.MaxIter;
        var scoresTraining = !StopsEarly && isReported;
        var summary = (ShardSummary)await AskAsync(grown, null, scoresTraining).ConfigureAwait(false);
        return new([.. grown], summary.Largest, StopsEarly || scoresTraining ? summary.Loss.Mean(1) / summary.Weight.Mean(1) : null);
    }

    /// <summary>Adds an iteration that this driver or an earlier one computed.</summary>
    public void Add(BoostingIteration iteration)
    {
        _trees.AddRange(iteration.Trees);
        (_sent, _largest) = (_trees.Count, iteration.Largest);
        if (iteration.Loss is { } loss)
            _losses.Add(loss);
    }

    private async Task<Partial> AskAsync(List<BoostedNode[]> grown, WantedNodes? wanted, bool scoresTraining = false)
    {
        var order = new ShardOrder(
            _trees.Count + grown.Count, [.. _trees.Skip(_sent), .. grown.Skip(_sent - _trees.Count)], wanted, scoresTraining);
        _sent = order.Finished;
        var answer = await ask(order).ConfigureAwait(false);
        if (answer is not ShardBehind)
            return answer;

        // The trees may not fit in one message. Shards that already have them ignore these requests.
        BoostedNode[][] all = [.. _trees, .. grown];
        var finished = 0;
        foreach (var trees in all.Chunk(Math.Max(1, NodesPerOrder / all.Max(tree => tree.Length))))
            await ask(new ShardOrder(finished += trees.Length, trees, null)).ConfigureAwait(false);
        answer = await ask(order).ConfigureAwait(false);

        // Another shard may have moved meanwhile.
        return answer is ShardBehind ? await ask(order with { Recent = all }).ConfigureAwait(false) : answer;
    }
}
