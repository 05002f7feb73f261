namespace Cluster.Learning.Training;

/// <summary>Predicts the intercept plus the sum of each feature times its coefficient.</summary>
internal sealed record LinearModel(double[] Coefficients, double Intercept)
{
    /// <summary>The prediction for each row.</summary>
    public double[] Predict(FeatureBlock block)
    {
        var predictions = new double[block.Rows];
        Combine(block.Columns, 0, Coefficients.AsSpan(..^(block.Sparse?.Width ?? 0)), Intercept, predictions);
        for (var row = 0; row < block.Rows && block.Sparse is { } sparse; row++)
        {
            for (var i = sparse.Starts[row]; i < sparse.Starts[row + 1]; i++)
                predictions[row] += sparse.Values[i] * Coefficients[block.Columns.Length + sparse.Indices[i]];
        }
        return predictions;
    }

    /// <summary>
    /// Computes the intercept plus the weighted sum of columns for the rows starting at <paramref name="start"/>. It vectorizes across rows
    /// and adds columns in order, so a row's result does not depend on its position.
    /// </summary>
    public static void Combine(double[][] columns, int start, ReadOnlySpan<double> coefficients, double intercept, Span<double> results)
    {
        if (columns.Length != coefficients.Length)
        {
            throw new ArgumentException(
                $"The model was trained on {coefficients.Length} columns; these rows have {columns.Length}.", nameof(columns));
        }
        results.Fill(intercept);
        for (var column = 0; column < columns.Length; column++)
            Lanes.AddScaled(columns[column].AsSpan(start, results.Length), coefficients[column], results);
    }
}
