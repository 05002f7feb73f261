namespace Cluster.Learning.Training;

/// <summary>What all forests have in common. Each tree is grown from rows drawn with replacement, as many as the table has.</summary>
/// <remarks>
/// Trees need nothing of each other. A silo that has the table grows any of them from its random state: see <see cref="TreeStates"/> and
/// <see cref="GrowTree"/>.
/// </remarks>
internal abstract record ForestTraining<TModel> : TreeTraining<TModel>
{
    /// <summary>How many trees the forest has.</summary>
    public int NEstimators { get; init; } = 100;

    /// <summary>The random state of each tree.</summary>
    public uint[] TreeStates()
    {
        var random = new MersenneTwister(ChooseRandomState());
        var states = new uint[NEstimators];
        foreach (ref var state in states.AsSpan())
            state = (uint)random.NextBelow(int.MaxValue);
        return states;
    }

    /// <summary>Grows one tree of the forest.</summary>
    public DecisionTree GrowTree(RankedTable table, uint randomState, CancellationToken cancellation = default)
    {
        var random = new MersenneTwister(randomState);
        var weights = new int[table.Rows];
        for (var i = 0; i < table.Rows; i++)
            weights[random.NextBelow(table.Rows)]++;
        var rows = new TreeRows(table.Columns, weights);
        return Grow(rows, Search(rows, table.Target), randomState, cancellation);
    }

    /// <inheritdoc/>
    public override void CheckSettings()
    {
        base.CheckSettings();
        if (NEstimators < 1)
            throw new InvalidOperationException($"{nameof(NEstimators)} is {NEstimators}; a forest needs at least one tree.");
    }

    /// <summary>Grows all trees on the processors of this machine.</summary>
    protected DecisionTree[] GrowAll(RankedTable table, CancellationToken cancellation)
    {
        var states = TreeStates();
        return Workers.Compute(states.Length, i => GrowTree(table, states[i], cancellation), cancellation);
    }

    /// <summary>What finds the splits of a tree.</summary>
    protected abstract SplitSearch Search(TreeRows rows, double[] target);
}
