namespace Cluster.Learning.Training;

/// <summary>A request from the driver to all shards. It is safe to retry.</summary>
/// <param name="Finished">How many trees are finished.</param>
/// <param name="Recent">The last of these trees: usually at most one, and more after a <see cref="ShardBehind"/>.</param>
/// <param name="Wanted">The histograms to build; null to ask for a <see cref="ShardSummary"/>.</param>
/// <param name="ScoresTraining">Whether the summary has the loss of the training rows instead of the validation rows.</param>
internal sealed record ShardOrder(int Finished, BoostedNode[][] Recent, WantedNodes? Wanted, bool ScoresTraining = false);

/// <summary>The growing tree, and those of its nodes whose histograms the driver needs.</summary>
internal sealed record WantedNodes(BoostedNode[] Tree, int[] Nodes, GradientUnits Units);

/// <summary>The merged response of one or more shards.</summary>
internal abstract record ShardAnswer : Partial
{
    public sealed override Partial Merge(Partial other) => other is ShardBehind ? other : Add(other);

    protected abstract ShardAnswer Add(Partial other);
}

/// <summary>A shard lacks earlier trees, as it has moved to another silo.</summary>
internal sealed record ShardBehind : ShardAnswer
{
    protected override ShardAnswer Add(Partial other) => this;
}

internal sealed record ShardHistograms(Histogram[] Nodes) : ShardAnswer
{
    protected override ShardAnswer Add(Partial other)
    {
        foreach (var (sum, term) in Nodes.Zip(((ShardHistograms)other).Nodes))
            sum.Add(term);
        return this;
    }
}

/// <summary>The state of the rows between two iterations.</summary>
/// <param name="Largest">For each score the largest magnitudes of its derivatives.</param>
/// <param name="Loss">The weighted loss of the rows that the order asked for.</param>
/// <param name="Weight">Their weight.</param>
internal sealed record ShardSummary(RowGradient[] Largest, ExactTotal Loss, ExactTotal Weight) : ShardAnswer
{
    protected override ShardAnswer Add(Partial other)
    {
        var summary = (ShardSummary)other;
        Loss.Add(summary.Loss);
        Weight.Add(summary.Weight);
        foreach (var (i, (gradient, hessian)) in summary.Largest.Index())
            Largest[i] = new(Math.Max(Largest[i].Gradient, gradient), Math.Max(Largest[i].Hessian, hessian));
        return this;
    }
}
