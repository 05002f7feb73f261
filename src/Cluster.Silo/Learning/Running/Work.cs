using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>
/// Something that silos do in units: the parts of a table, or the trees of a forest. Each unit gives the same on any silo, and may be
/// repeated.
/// </summary>
internal abstract record Work
{
    /// <summary>Does one unit; null if there is nothing in it.</summary>
    /// <param name="unit">Its number.</param>
    /// <param name="memory">What this silo keeps of the training.</param>
    /// <param name="cancellationToken">Stops the work.</param>
    public abstract Partial? Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken);
}

/// <summary>Finds out what the columns of a table hold.</summary>
internal sealed record ProfileWork(TableSource Source) : Work
{
    public override Partial Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken) => Source.Profile(unit);
}

/// <summary>Does something with the features of each part.</summary>
internal abstract record ViewWork(TableView View) : Work
{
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
    protected override Partial Compute(FeatureBlock block) => Pass.Compute(block);
}

/// <summary>Grows the trees of a forest. Every silo that takes part has the whole table.</summary>
internal sealed record ForestWork<TModel>(ForestTraining<TModel> Forest, RankedTable Table, uint[] States) : Work
{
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

/// <summary>What was predicted for some consecutive rows.</summary>
internal sealed record Prediction(long FirstRow, double[] Values);

/// <summary>What was predicted for some parts.</summary>
internal sealed record Predictions(List<Prediction> Parts) : Partial
{
    public override Partial Merge(Partial other) => new Predictions([.. Parts, .. ((Predictions)other).Parts]);
}

/// <summary>Compares predictions with the target.</summary>
/// <param name="View">The rows.</param>
/// <param name="Model">What predicts.</param>
/// <param name="Classes">How many classes there are, one for unknown ones included; 0 for numbers.</param>
internal sealed record ScoreWork(TableView View, Predictor Model, int Classes) : ViewWork(View)
{
    protected override Partial Compute(FeatureBlock block)
    {
        var missing = ColumnRange.Of(block.Target, block.FirstRow).FirstMissing;
        if (missing != long.MaxValue)
            throw new InvalidCellException(null, missing, true);
        var predicted = Model.Predict(block);
        return Classes == 0
            ? new Comparison(null, new RegressionScore().Add(block.Target, predicted))
            : new Comparison(ConfusionMatrix.Of(Whole(block.Target), Whole(predicted), Classes), null);
    }

    private static int[] Whole(double[] values) => Array.ConvertAll(values, value => (int)value);
}

/// <summary>How predictions compare with the target.</summary>
internal sealed record Comparison(ConfusionMatrix? Classes, RegressionScore? Numbers) : Partial
{
    public override Partial Merge(Partial other)
    {
        var comparison = (Comparison)other;
        return new Comparison(Classes?.Merge(comparison.Classes!), Numbers?.Add(comparison.Numbers!));
    }
}
