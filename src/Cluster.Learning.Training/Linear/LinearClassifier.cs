namespace Cluster.Learning.Training;

/// <summary>
/// A model that decides by linear functions: one for two classes, positive for the second; else one for each class, of which the largest
/// wins.
/// </summary>
/// <param name="Loss">What the model was trained with.</param>
/// <param name="Classes">The class numbers that occurred in training, ascending.</param>
/// <param name="Functions">The linear functions.</param>
internal sealed record LinearClassifier(ClassifierLoss Loss, int[] Classes, LinearModel[] Functions)
{
    /// <summary>Set if the training stopped before the optimum.</summary>
    public string? Warning { get; init; }

    /// <summary>The value of each linear function for each row, as scikit-learn's <c>decision_function</c>.</summary>
    public double[][] Decide(FeatureBlock block) => [.. Functions.Select(function => function.Predict(block))];

    /// <summary>The class number for each row. The first of equally good classes is taken.</summary>
    public int[] Predict(FeatureBlock block)
    {
        var values = Decide(block);
        var predictions = new int[block.Rows];
        for (var row = 0; row < predictions.Length; row++)
        {
            var best = values.Length == 1 && values[0][row] > 0 ? 1 : 0;
            for (var k = 1; k < values.Length; k++)
            {
                if (values[k][row] > values[best][row])
                    best = k;
            }
            predictions[row] = Classes[best];
        }
        return predictions;
    }

    /// <summary>
    /// For each of <see cref="Classes"/>, the probability of each row to belong to it. Only logistic regression gives probabilities.
    /// </summary>
    public double[][] PredictProbabilities(FeatureBlock block)
    {
        if (Loss == ClassifierLoss.SquaredHinge)
            throw new InvalidOperationException(
                "A linear support vector classifier gives no probabilities. Use logistic regression, or the values of Decide.");
        var values = Decide(block);
        // Two classes: the first one's function is zero.
        if (values.Length == 1)
            values = [new double[block.Rows], values[0]];
        LossDerivatives.ToProbabilities(values, block.Rows);
        return values;
    }
}
