using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>
/// Work that silos do in units, such as a table's parts or a forest's trees. A unit gives the same result on any silo and may be repeated.
/// </summary>
internal abstract record Work
{
    /// <summary>The total cost, as the table size in bytes of an equally long simple pass. It determines how many silos to use.</summary>
    public virtual long Size => long.MaxValue;

    /// <summary>Whether silos relay the work and merge each other's results. This helps unless the result grows with the rows.</summary>
    public virtual bool IsRelayed => false;

    /// <summary>Runs one unit. Returns null if it has no result.</summary>
    /// <param name="unit">Its number.</param>
    /// <param name="memory">This silo's state for the training.</param>
    /// <param name="cancellationToken">Stops the work.</param>
    public abstract Partial? Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken);
}

/// <summary>Profiles the columns of a table.</summary>
internal sealed record ProfileWork(TableSource Source) : Work
{
    public override long Size => Source.Size(Source.Files[0].Names.Length);

    public override Partial Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken) => Source.Profile(unit);
}

/// <summary>Work on the features of each part.</summary>
internal abstract record ViewWork(TableView View) : Work
{
    public sealed override long Size => View.Source.Media is null
        ? long.CreateSaturating((double)Cost * View.Source.Size(Math.Max(View.Source.Files[0].Names.Length, View.Features.Width)))
        : long.MaxValue;

    /// <summary>The cost as a multiple of a simple pass. The default is the cost of applying a model.</summary>
    protected virtual int Cost => 8;

    public sealed override Partial? Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken)
    {
        var block = memory.Features(View, unit);
        if (block.Rows == 0)
            return null;
        try
        {
            return Compute(block);
        }
        catch (InvalidCellException e)
        {
            throw View.Explain(e, memory.Rows(View));
        }
    }

    protected abstract Partial Compute(FeatureBlock block);
}

/// <summary>One pass of a training.</summary>
internal sealed record PassWork<TModel>(TableView View, Pass<TModel> Pass) : ViewWork(View)
{
    protected override int Cost => Pass.Cost;

    protected override Partial Compute(FeatureBlock block) => Pass.Compute(block);
}

/// <summary>Grows the trees of a forest. Every silo that takes part has the whole table.</summary>
internal sealed record ForestWork<TModel>(ForestTraining<TModel> Forest, RankedTable Table, uint[] States) : Work
{
    public override long Size => (long)sizeof(double) * Table.Rows * Table.Columns.Length * States.Length;

    public override Partial Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken) =>
        new GrownTrees([new GrownTree(unit, Forest.GrowTree(Table, States[unit], cancellationToken))]);
}

/// <summary>A tree and its number in the forest.</summary>
internal sealed record GrownTree(int Number, DecisionTree Tree);

/// <summary>Trees of a forest.</summary>
internal sealed record GrownTrees(List<GrownTree> Trees) : Partial
{
    public override Partial Merge(Partial other) => new GrownTrees([.. Trees, .. ((GrownTrees)other).Trees]);
}

/// <summary>Predicts the target of all rows.</summary>
internal sealed record PredictWork(TableView View, Predictor Model) : ViewWork(View)
{
    protected override Partial Compute(FeatureBlock block) => new Predictions([new Prediction(block.FirstRow, Model.Predict(block))]);
}

/// <summary>Computes the probabilities or outputs of all rows, in row-major order.</summary>
internal sealed record PredictScoresWork(TableView View, Predictor Model, int Classes) : ViewWork(View)
{
    protected override Partial Compute(FeatureBlock block)
    {
        var scores = Model.PredictWithScores(block, Classes).Scores ?? throw new TableException(
            "This model gives no probabilities. Train one that does, such as LogisticRegression or RandomForestClassifier.");
        var values = new double[block.Rows * scores.Length];
        for (var i = 0; i < values.Length; i++)
            values[i] = scores[i % scores.Length][i / scores.Length];
        return new Predictions([new Prediction(block.FirstRow, values)]);
    }
}

/// <summary>The predictions for consecutive rows.</summary>
internal sealed record Prediction(long FirstRow, double[] Values);

/// <summary>The predictions for several parts.</summary>
internal sealed record Predictions(List<Prediction> Parts) : Partial
{
    public override Partial Merge(Partial other) => new Predictions([.. Parts, .. ((Predictions)other).Parts]);
}

/// <summary>Compares predictions with the target.</summary>
/// <param name="View">The rows.</param>
/// <param name="Model">The model to score.</param>
/// <param name="Classes">The number of classes, including one for unknown classes; 0 for a regression.</param>
internal sealed record ScoreWork(TableView View, Predictor Model, int Classes) : ViewWork(View)
{
    public bool WithLoss { get; init; }

    /// <summary>Whether the driver gets all probabilities.</summary>
    public bool WithCurves { get; init; }

    protected override Partial Compute(FeatureBlock block)
    {
        var missing = ColumnRange.Of(block.Target, block.FirstRow).FirstMissing;
        if (missing != long.MaxValue)
            throw new InvalidCellException(null, missing, true);
        if (Classes == 0)
            return new Comparison(null, new RegressionScore().Add(block.Target, Model.Predict(block)));
        var (predicted, scores) = WithLoss ? Model.PredictWithScores(block, Classes - 1) : (Model.Predict(block), null);
        var truth = Whole(block.Target);
        var needsRanks = WithLoss && WithCurves;
        var ranked = needsRanks ? scores ?? Decisions(block) : null;
        return new Comparison(ConfusionMatrix.Of(truth, Whole(predicted), Classes), null)
        {
            Loss = scores is null ? null : ProbabilityScores.LogLoss(truth, scores),
            Rows = ranked is null ? [] : [new ScoredRows(truth, ranked)],
        };
    }

    private double[][]? Decisions(FeatureBlock block) => Model.Decide(block) is { } values
        ? [.. Enumerable.Range(0, Classes - 1).Select(number => values.GetValueOrDefault(number) ?? new double[block.Rows])]
        : null;

    private static int[] Whole(double[] values) => Array.ConvertAll(values, value => (int)value);
}

/// <summary>The classes of some rows, and for each class their probabilities or decision values.</summary>
internal sealed record ScoredRows(int[] Truth, double[][] Probabilities);

/// <summary>How predictions compare with the target.</summary>
internal sealed record Comparison(ConfusionMatrix? Classes, RegressionScore? Numbers) : Partial
{
    /// <summary>The sum of the rows' log losses.</summary>
    public ExactTotal? Loss { get; init; }

    public List<ScoredRows> Rows { get; init; } = [];

    public override Partial Merge(Partial other)
    {
        var comparison = (Comparison)other;
        Loss?.Add(comparison.Loss!);
        Rows.AddRange(comparison.Rows);
        return this with { Classes = Classes?.Merge(comparison.Classes!), Numbers = Numbers?.Add(comparison.Numbers!) };
    }
}
