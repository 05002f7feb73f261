namespace Cluster.Learning.Training;

/// <summary>
/// A classifier with linear decision functions. Two classes share one function, which is positive for the second class. Otherwise each
/// class has a function, and the largest value wins.
/// </summary>
/// <param name="Loss">The loss that the model was trained with.</param>
/// <param name="Classes">The class numbers that occurred in training, ascending.</param>
/// <param name="Functions">The linear functions.</param>
internal sealed record LinearClassifier(ClassifierLoss Loss, int[] Classes, LinearModel[] Functions)
{
    /// <summary>Set if the training stopped before the optimum.</summary>
    public string? Warning { get; init; }

    /// <summary>The value of each linear function for each row, as scikit-learn's <c>decision_function</c>.</summary>
    public double[][] Decide(FeatureBlock block) => [.. Functions.Select(function => function.Predict(block))];

    /// <summary>The class number for each row. Ties go to the first class.</summary>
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

    /// <summary>Each row's probability for each of <see cref="Classes"/>. Only logistic regression supports this.</summary>
    public double[][] PredictProbabilities(FeatureBlock block)
    {
        if (Loss == ClassifierLoss.SquaredHinge)
        {
            throw new InvalidOperationException(
                "A linear support vector classifier gives no probabilities. Use logistic regression, or the values of Decide.");
        }
        var values = Decide(block);
        // Two classes: the first one's function is zero.
        if (values.Length == 1)
            values = [new double[block.Rows], values[0]];
        LossDerivatives.ToProbabilities(values, block.Rows);
        return values;
    }
}
