namespace Cluster.Learning.Training;

/// <summary>A whole table as trees read it. It takes four bytes a value, and a forest needs it on every silo that grows trees.</summary>
/// <param name="Columns">The features.</param>
/// <param name="Target">The value to predict for each row.</param>
/// <param name="Weights">The weight of each row, if there are weights.</param>
internal sealed record RankedTable(RankedColumn[] Columns, double[] Target, double[]? Weights = null) : IKept
{
    /// <summary>How many rows the table has.</summary>
    public int Rows => Target.Length;

    /// <summary>Starts the passes that build the table, for a silo that grows some trees of a forest.</summary>
    public static TrainingStep<RankedTable> Start() => new TableTraining().Start();

    /// <summary>Bins each feature into at most the given number of groups. Null leaves the table unchanged.</summary>
    public RankedTable Group(int? max) =>
        max is { } groups ? this with { Columns = [.. Columns.Select(column => column.Group(groups))] } : this;

    /// <summary>The table with its rows in another order.</summary>
    /// <param name="rows">The source row for each new position.</param>
    public RankedTable Take(int[] rows) => new(
        [.. Columns.Select(column => column with { Ranks = Array.ConvertAll(rows, row => column.Ranks[row]) })],
        Array.ConvertAll(rows, row => Target[row]),
        Weights is null ? null : Array.ConvertAll(rows, row => Weights[row]));

    private sealed record TableTraining : RankedTraining<RankedTable>
    {
        public override RankedTable Fit(RankedTable table, CancellationToken cancellation = default) => table;
    }
}

/// <summary>
/// A training that needs the whole table: a pass finds the distinct values of all columns, a second one replaces values by their ranks.
/// </summary>
internal abstract record RankedTraining<TModel>
{
    /// <summary>The maximum number of bins per feature; null for no binning.</summary>
    public int? MaxBins { get; init; }

    /// <summary>The first step of the training.</summary>
    public TrainingStep<TModel> Start()
    {
        CheckSettings();
        return new DistinctPass(this);
    }

    /// <summary>Trains the model, once the table is complete.</summary>
    public abstract TModel Fit(RankedTable table, CancellationToken cancellation = default);

    /// <summary>Throws if a setting is out of its range.</summary>
    public virtual void CheckSettings()
    {
    }

    private sealed record DistinctPass(RankedTraining<TModel> Options) : Pass<TModel, DistinctValues>
    {
        protected override DistinctValues ComputeBlock(FeatureBlock block) =>
            new(TableRange.Of(block), [.. block.Columns.Select(column => RankedColumn.Distinct(RankedColumn.ToSingle(column)))]);

        protected override TrainingStep<TModel> Next(DistinctValues merged)
        {
            merged.Range.CheckAll();
            RankedColumn.Check(merged.Range);
            if (merged.Range.Rows > Array.MaxLength)
                throw new InvalidOperationException($"The table has {merged.Range.Rows:N0} rows; trees take at most {Array.MaxLength:N0}.");
            return new RankPass(Options, merged.Columns);
        }
    }

    private sealed record RankPass(RankedTraining<TModel> Options, float[][] Distinct) : Pass<TModel, RankedBlocks>
    {
        protected override RankedBlocks ComputeBlock(FeatureBlock block)
        {
            var ranks = block.Columns.Zip(Distinct, (column, distinct) => RankedColumn.Rank(RankedColumn.ToSingle(column), distinct));
            return new RankedBlocks([new RankedBlock(block.FirstRow, [.. ranks], block.Target, block.Weights)]);
        }

        protected override TrainingStep<TModel> Next(RankedBlocks merged)
        {
            var blocks = merged.Blocks.OrderBy(block => block.FirstRow).ToArray();
            var columns = Distinct.Select(
                (distinct, column) => new RankedColumn(distinct, [.. blocks.SelectMany(block => block.Ranks[column])]));
            double[]? weights = blocks[0].Weights is null ? null : [.. blocks.SelectMany(block => block.Weights!)];
            var table = new RankedTable([.. columns], [.. blocks.SelectMany(block => block.Target)], weights);
            return new Trained<TModel>(Options.Fit(table.Group(Options.MaxBins)));
        }
    }

    private sealed record DistinctValues(TableRange Range, float[][] Columns) : Partial
    {
        public override Partial Merge(Partial other)
        {
            var values = (DistinctValues)other;
            return new DistinctValues((TableRange)Range.Merge(values.Range), [.. Columns.Zip(values.Columns, RankedColumn.Merge)]);
        }
    }

    private sealed record RankedBlocks(List<RankedBlock> Blocks) : Partial
    {
        public override Partial Merge(Partial other)
        {
            Blocks.AddRange(((RankedBlocks)other).Blocks);
            return this;
        }
    }

    private sealed record RankedBlock(long FirstRow, int[][] Ranks, double[] Target, double[]? Weights);
}
