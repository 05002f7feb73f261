namespace Cluster.Learning.Training;

/// <summary>The base of forest trainers. Each tree is grown from a bootstrap sample as large as the table.</summary>
/// <remarks>
/// Trees are independent. A silo that has the table can grow any of them from its random state: see <see cref="TreeStates"/> and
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
        var rows = new TreeRows(table.Columns, Draw(table, new MersenneTwister(randomState)), table.Weights is not null);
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

    /// <summary>Creates the split search for a tree.</summary>
    protected abstract SplitSearch Search(TreeRows rows, double[] target);

    // How often each row is drawn. As in scikit-learn 1.9, a weight sets the row's probability and is not applied again in the tree.
    private static int[] Draw(RankedTable table, MersenneTwister random)
    {
        var counts = new int[table.Rows];
        if (table.Weights is not { } weights)
        {
            for (var i = 0; i < counts.Length; i++)
                counts[random.NextBelow(counts.Length)]++;
            return counts;
        }

        var total = 0.0;
        var ends = Array.ConvertAll(weights, weight => total += weight);
        for (var i = 0; i < counts.Length; i++)
        {
            var (point, row) = (random.NextDouble() * total, 0);
            for (var length = ends.Length; length > 1; length -= length / 2)
                row += ends[row + length / 2 - 1] <= point ? length / 2 : 0;
            counts[row]++;
        }
        return counts;
    }
}
