using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Predicts the nearest center. Its classes are the numbers of the clusters.</summary>
internal sealed record ClusterPredictor(Centroids Model) : Predictor
{
    public string[] Classes => [.. Model.Centers.Select((_, number) => Scores.Text(number))];

    public override double[] Predict(FeatureBlock block)
    {
        Reducer.Check(block);
        return Numbers(Model.Assign(block).Labels);
    }

    public override ModelReport Describe(ModelReport report) => report;
}

/// <summary>Outputs several values per row instead of a prediction.</summary>
internal sealed record TransformPredictor(Reducer Model) : Predictor
{
    public override string[] Outputs => Model.Names;

    public override double[] Predict(FeatureBlock block) =>
        throw new TableException("PCA predicts nothing. Call TransformAsync for the coordinates of the rows.");

    public override (double[] Values, double[][]? Scores) PredictWithScores(FeatureBlock block, int classes) =>
        (new double[block.Rows], Model.Transform(block).Columns);

    public override ModelReport Describe(ModelReport report) => report;
}

/// <summary>Sums the squared distances of rows to their centers.</summary>
internal sealed record InertiaWork(TableView View, Centroids Model) : ViewWork(View)
{
    protected override Partial Compute(FeatureBlock block)
    {
        Reducer.Check(block);
        return Model.Measure(block);
    }
}
