using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>A trained model of any kind.</summary>
internal abstract record Predictor
{
    /// <summary>The names of the scores of a model without classes.</summary>
    public virtual string[] Outputs => [];

    /// <summary>The prediction for each row: a number, or the number of a class.</summary>
    public abstract double[] Predict(FeatureBlock block);

    /// <summary>The predictions, and each row's probability for each class. The scores are null if the model has none.</summary>
    /// <param name="block">The rows.</param>
    /// <param name="classes">How many classes there are.</param>
    public virtual (double[] Values, double[][]? Scores) PredictWithScores(FeatureBlock block, int classes) => (Predict(block), null);

    /// <summary>For a classifier without probabilities, how strongly each row points to each class. A class may lack its values.</summary>
    public virtual Dictionary<int, double[]>? Decide(FeatureBlock block) => null;

    /// <summary>Adds this model's details to the report.</summary>
    public abstract ModelReport Describe(ModelReport report);

    protected static double[] Numbers(int[] classes) => Array.ConvertAll(classes, number => (double)number);
}

internal sealed record LinearPredictor(LinearModel Model) : Predictor
{
    public override double[] Predict(FeatureBlock block)
    {
        TableRange.Of(block).CheckFeatures();
        return Model.Predict(block);
    }

    public override ModelReport Describe(ModelReport report) =>
        report with { Coefficients = [Model.Coefficients], Intercepts = [Model.Intercept] };
}

internal sealed record LinearClassPredictor(LinearClassifier Model) : Predictor
{
    public override double[] Predict(FeatureBlock block)
    {
        if (block.Columns.Length > 0)
            TableRange.Of(block).CheckFeatures();
        return Numbers(Model.Predict(block));
    }

    public override (double[] Values, double[][]? Scores) PredictWithScores(FeatureBlock block, int classes)
    {
        if (Model.Loss == ClassifierLoss.SquaredHinge)
            return (Predict(block), null);
        // A class without training rows has probability zero.
        var scores = Enumerable.Range(0, classes).Select(_ => new double[block.Rows]).ToArray();
        foreach (var (number, probabilities) in Model.Classes.Zip(Model.PredictProbabilities(block)))
            scores[number] = probabilities;
        return (Predict(block), scores);
    }

    public override Dictionary<int, double[]> Decide(FeatureBlock block)
    {
        var values = Model.Decide(block);
        return Model.Classes.Zip(values is [var second] ? [Array.ConvertAll(second, value => -value), second] : values).ToDictionary();
    }

    public override ModelReport Describe(ModelReport report) => report with
    {
        Coefficients = [.. Model.Functions.Select(function => function.Coefficients)],
        Intercepts = [.. Model.Functions.Select(function => function.Intercept)],
        Warnings = Model.Warning is null ? report.Warnings : [.. report.Warnings, Model.Warning],
    };
}

internal sealed record SupportClassPredictor(SupportVectorClassifier Model) : Predictor
{
    public override double[] Predict(FeatureBlock block) => Numbers(Model.Predict(block));

    public override Dictionary<int, double[]> Decide(FeatureBlock block) => Model.Decide(block).Index().ToDictionary();

    public override ModelReport Describe(ModelReport report) => report with { SupportVectors = Model.Functions.Vectors.Length };
}

internal sealed record SupportPredictor(SupportVectorRegressor Model) : Predictor
{
    public override double[] Predict(FeatureBlock block) => Model.Predict(block);

    public override ModelReport Describe(ModelReport report) => report with { SupportVectors = Model.Functions.Vectors.Length };
}

internal sealed record TreeClassPredictor(TreeClassifier Model) : Predictor
{
    public override double[] Predict(FeatureBlock block) => Numbers(Model.Predict(block));

    public override (double[] Values, double[][]? Scores) PredictWithScores(FeatureBlock block, int classes)
    {
        var probabilities = Model.PredictProbabilities(block);
        var others = Enumerable.Range(0, classes - probabilities.Length).Select(_ => new double[block.Rows]);
        return (Numbers(TreeClassifier.LikeliestClasses(probabilities, block.Rows)), [.. probabilities, .. others]);
    }

    public override ModelReport Describe(ModelReport report) => report with { FeatureImportances = Model.FeatureImportances() };
}

internal sealed record TreePredictor(TreeRegressor Model) : Predictor
{
    public override double[] Predict(FeatureBlock block) => Model.Predict(block);

    public override ModelReport Describe(ModelReport report) => report with { FeatureImportances = Model.FeatureImportances() };
}

internal sealed record NetworkPredictor(NetworkRegistry Networks, NetworkShape Shape, NetworkState State, double[] LossCurve) : Predictor
{
    /// <summary>The layers of a network take many times the memory of its input.</summary>
    private const int RowsPerBatch = 256;

    public INetwork Network => Networks.Find(Shape);

    public double[] ValidationScores { get; init; } = [];

    public override double[] Predict(FeatureBlock block) => PredictWithScores(block, Shape.Classes).Values;

    public override (double[] Values, double[][]? Scores) PredictWithScores(FeatureBlock block, int classes)
    {
        TableRange.Of(block).CheckFeatures();
        var outputs = Enumerable.Range(0, Math.Max(1, classes)).Select(_ => new double[block.Rows]).ToArray();
        foreach (var rows in Enumerable.Range(0, block.Rows).Chunk(RowsPerBatch))
        {
            var values = Network.Predict(State, [.. rows.SelectMany(row => block.Columns.Select(column => (float)column[row]))]);
            if (!Array.TrueForAll(values, float.IsFinite))
                throw new TableException($"Network '{Shape.Name}' gives NaN or infinity: its weights hold NaN, or a number is too large.");
            for (var i = 0; i < values.Length; i++)
                outputs[i % outputs.Length][rows[i / outputs.Length]] = values[i];
        }
        return classes == 0 ? (outputs[0], null) : (Numbers(TreeClassifier.LikeliestClasses(outputs, block.Rows)), outputs);
    }

    public override ModelReport Describe(ModelReport report) => report with
    {
        LossCurve = LossCurve,
        ValidationScores = ValidationScores,
        LayerWithoutOnnx = Network.FindLayerWithoutOnnx(),
        Warnings = [.. report.Warnings, .. Warnings()],
    };

    private IEnumerable<string> Warnings()
    {
        if (TrainingWarnings.Divergence(LossCurve) is { } rise)
            yield return $"{rise} Lower the learning rate.";
        if (Shape.Classes > 1 && Network.GivesProbabilities(State))
        {
            yield return $"Network '{Shape.Name}' ends with Softmax or Sigmoid, and Cluster applies Softmax to its outputs, so the model "
                + "learns slowly and its probabilities are too even. Remove that layer: the network must give logits.";
        }
    }
}
