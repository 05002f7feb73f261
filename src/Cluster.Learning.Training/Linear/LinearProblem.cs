namespace Cluster.Learning.Training;

/// <summary>
/// Brings a column near mean 0 and variance 1, where Newton's method works best. The coefficients are scaled back in the end.
/// </summary>
/// <param name="Centre">Subtracted from each value.</param>
/// <param name="Factor">Multiplies the difference: a power of two, which rounds nothing.</param>
/// <param name="Bound">The largest magnitude of a scaled value.</param>
internal readonly record struct ColumnScale(double Centre, double Factor, double Bound)
{
    public static ColumnScale For(ColumnRange range, ColumnMoments moments, bool centred)
    {
        var centre = centred ? moments.Mean : 0;
        var bound = Math.Max(Math.Abs(range.Smallest - centre), Math.Abs(range.Largest - centre));
        var width = Math.Sqrt(centred ? moments.Variance : moments.Variance + moments.Mean * moments.Mean);
        // The variance of huge or tiny numbers is out of a double's range.
        if (width == 0 || !double.IsFinite(width))
            width = bound;
        // The square of the factor must stay finite.
        var factor = width > 0 ? Math.ScaleB(1, Math.Clamp(-Math.ILogB(width), -1000, 500)) : 1;
        return new ColumnScale(centre, factor, factor * bound);
    }
}

/// <summary>
/// What a linear classifier minimises: the sum of the losses and half of <paramref name="Penalty"/> times the sum of the squared
/// coefficients.
/// </summary>
/// <param name="Loss">The loss of a row.</param>
/// <param name="Penalty">The weight of the squares.</param>
/// <param name="FitIntercept">Whether functions have an intercept.</param>
/// <param name="Rows">Number of rows of the table.</param>
/// <param name="Classes">The class numbers that occur, ascending.</param>
/// <param name="Columns">The scale of each feature.</param>
internal sealed record LinearProblem(
    ClassifierLoss Loss, double Penalty, bool FitIntercept, long Rows, int[] Classes, ColumnScale[] Columns)
{
    /// <summary>Number of linear functions.</summary>
    public int Functions => Classes.Length == 2 ? 1 : Classes.Length;

    /// <summary>Number of coefficients of a function; the last one is the intercept.</summary>
    public int Width => Columns.Length + 1;

    /// <summary>The functions for unscaled columns.</summary>
    public LinearClassifier ToModel(double[] point)
    {
        var functions = new LinearModel[Functions];
        for (var function = 0; function < Functions; function++)
        {
            var scaled = point.AsSpan(function * Width, Width);
            var coefficients = new double[Columns.Length];
            for (var column = 0; column < coefficients.Length; column++)
                coefficients[column] = scaled[column] * Columns[column].Factor;
            functions[function] = new LinearModel(coefficients, Intercept(scaled));
        }
        return new LinearClassifier(Loss, Classes, functions);
    }

    /// <summary>Adds the derivatives of the penalty, which is on the unscaled coefficients.</summary>
    /// <param name="point">The coefficients.</param>
    /// <param name="gradient">The first derivatives of the losses.</param>
    /// <param name="curvature">Their second derivatives.</param>
    /// <param name="share">The share of the rows whose losses were summed: the penalty gets the same weight beside them.</param>
    public void AddPenalty(double[] point, double[] gradient, SymmetricMatrix curvature, double share)
    {
        var penalty = Penalty * share;
        var last = Columns.Length;
        if (Loss == ClassifierLoss.Softmax)
            AddPenaltyOfSums(point, gradient, curvature, share);
        for (var function = 0; function < Functions; function++)
        {
            var start = function * Width;
            for (var column = 0; column < last; column++)
            {
                var square = penalty * Columns[column].Factor * Columns[column].Factor;
                gradient[start + column] += square * point[start + column];
                curvature[start + column, start + column] += square;
            }

            if (!FitIntercept)
            {
                // Keeps the intercept at zero.
                for (var i = 0; i < start + last; i++)
                    curvature[i, start + last] = 0;
                for (var i = start + last + 1; i < curvature.Size; i++)
                    curvature[start + last, i] = 0;
                gradient[start + last] = 0;
                curvature[start + last, start + last] = 1;
            }
            else if (Loss == ClassifierLoss.SquaredHinge)
            {
                // The unscaled intercept depends on all coefficients.
                var intercept = penalty * Intercept(point.AsSpan(start, Width));
                for (var i = 0; i <= last; i++)
                {
                    gradient[start + i] += intercept * Share(i);
                    for (var j = i; j <= last; j++)
                        curvature[start + i, start + j] += penalty * Share(i) * Share(j);
                }
            }
        }
    }

    // Adding the same function to those of all classes changes no probability, so at the optimum the coefficients of each column add up to
    // zero. A penalty on the squares of these sums leaves the optimum where it is and keeps rounding errors from moving along them.
    private void AddPenaltyOfSums(double[] point, double[] gradient, SymmetricMatrix curvature, double share)
    {
        var weight = share * Rows / (Functions * Functions);
        for (var column = 0; column < Width; column++)
        {
            var sum = 0.0;
            for (var i = column; i < point.Length; i += Width)
                sum += point[i];
            for (var i = column; i < point.Length; i += Width)
            {
                gradient[i] += weight * sum;
                for (var j = i; j < point.Length; j += Width)
                    curvature[i, j] += weight;
            }
        }
    }

    private double Intercept(ReadOnlySpan<double> scaled)
    {
        var sum = 0.0;
        for (var i = 0; i < scaled.Length; i++)
            sum += Share(i) * scaled[i];
        return sum;
    }

    // How much the unscaled intercept grows with a scaled coefficient.
    private double Share(int column) => column == Columns.Length ? 1 : -Columns[column].Factor * Columns[column].Centre;
}
