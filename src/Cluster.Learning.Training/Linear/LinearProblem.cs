using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>
/// Brings a column near mean 0 and variance 1, where Newton's method works best. The coefficients are scaled back in the end.
/// </summary>
/// <param name="Centre">Subtracted from each value.</param>
/// <param name="Factor">Multiplies the difference. It is a power of two, so the product is exact.</param>
/// <param name="Bound">The largest magnitude of a scaled value.</param>
/// <param name="Square">The mean square of the scaled values.</param>
internal readonly record struct ColumnScale(double Centre, double Factor, double Bound, double Square)
{
    public static ColumnScale For(ColumnRange range, ColumnMoments moments, bool centred, double rows)
    {
        var centre = centred ? moments.Mean : 0;
        var bound = Math.Max(Math.Abs(range.Smallest - centre), Math.Abs(range.Largest - centre));
        var width = Math.Sqrt(centred ? moments.Variance : moments.Variance + moments.Mean * moments.Mean);
        // The variance of huge or tiny numbers is out of a double's range.
        if (width == 0 || !double.IsFinite(width))
            width = bound;
        // The moments may be those of a sample that misses the largest values.
        width = Math.Max(width, bound / Math.Sqrt(2 * rows));
        // The square of the factor must stay finite.
        var factor = width > 0 ? Math.ScaleB(1, Math.Clamp(-Math.ILogB(width), -1000, 500)) : 1;
        return new ColumnScale(centre, factor, factor * bound, factor * width * (factor * width));
    }
}

/// <summary>
/// A linear classifier's objective: the sum of the losses plus half of <paramref name="Penalty"/> times the sum of the squared
/// coefficients.
/// </summary>
/// <param name="Loss">The loss of a row.</param>
/// <param name="Penalty">The strength of the L2 penalty.</param>
/// <param name="FitIntercept">Whether functions have an intercept.</param>
/// <param name="Rows">Number of rows of the table.</param>
/// <param name="Classes">The class numbers that occur, ascending.</param>
/// <param name="Columns">The scale of each feature.</param>
internal sealed record LinearProblem(
    ClassifierLoss Loss, double Penalty, bool FitIntercept, long Rows, int[] Classes, ColumnScale[] Columns) : IKept
{
    /// <summary>The number of trailing sparse columns. Their factor is 1, and their shared bound applies before centering.</summary>
    public int SparseWidth { get; init; }

    /// <summary>Multiplies the weights of the rows, so that none exceeds 1. The penalty includes this factor.</summary>
    public double WeightFactor { get; init; } = 1;

    /// <summary>The sum of the rows' weights, times that factor.</summary>
    public double Weight { get; init; }

    /// <inheritdoc cref="LinearSvcTrainer.ClassWeights"/>
    public double[]? ClassWeights { get; init; }

    public int DenseWidth => Columns.Length - SparseWidth;

    public int Coefficients => Functions * Width;

    /// <summary>Whether Newton's method is ruled out. Its time grows with the cube of the coefficients.</summary>
    public bool IsWide => SparseWidth > 0 || Coefficients > 2000;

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

    /// <summary>Makes each column's values add up to zero over the functions of a softmax, as they do at the optimum.</summary>
    public void Balance(double[] values)
    {
        if (Loss != ClassifierLoss.Softmax)
            return;
        var sums = new double[Width];
        for (var start = 0; start < values.Length; start += Width)
            Lanes.AddScaled(values.AsSpan(start), 1, sums);
        for (var start = 0; start < values.Length; start += Width)
            Lanes.AddScaled(sums, -1.0 / Functions, values.AsSpan(start, Width));
    }

    /// <summary>Adds the first derivatives of a share of the penalty, which is on the unscaled coefficients.</summary>
    /// <returns>The value of that share.</returns>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public double AddPenalty(double[] point, double[] gradient, double share)
    {
        var (penalty, columns, sum) = (Penalty * share, Columns, 0.0);
        for (var start = 0; start < point.Length; start += Width)
        {
            for (var column = 0; column < columns.Length; column++)
            {
                var slope = penalty * columns[column].Factor * columns[column].Factor * point[start + column];
                gradient[start + column] += slope;
                sum += slope * point[start + column];
            }
            if (!FitIntercept)
            {
                gradient[start + columns.Length] = 0;
            }
            else if (Loss == ClassifierLoss.SquaredHinge)
            {
                var intercept = Intercept(point.AsSpan(start, Width));
                sum += penalty * intercept * intercept;
                for (var i = 0; i <= columns.Length; i++)
                    gradient[start + i] += penalty * intercept * Share(i);
            }
        }
        return sum / 2;
    }

    /// <summary>Adds the first and second derivatives of the penalty.</summary>
    /// <param name="point">The coefficients.</param>
    /// <param name="gradient">The first derivatives of the losses.</param>
    /// <param name="curvature">Their second derivatives.</param>
    /// <param name="share">The fraction of rows whose losses were summed. The penalty is scaled by the same fraction.</param>
    public void AddPenalty(double[] point, double[] gradient, SymmetricMatrix curvature, double share)
    {
        var penalty = Penalty * share;
        var last = Columns.Length;
        if (Loss == ClassifierLoss.Softmax)
            AddPenaltyOfSums(point, gradient, curvature, share);
        AddPenalty(point, gradient, share);
        for (var function = 0; function < Functions; function++)
        {
            var start = function * Width;
            for (var column = 0; column < last; column++)
                curvature[start + column, start + column] += penalty * Columns[column].Factor * Columns[column].Factor;

            if (!FitIntercept)
            {
                // Keeps the intercept at zero.
                for (var i = 0; i < start + last; i++)
                    curvature[i, start + last] = 0;
                for (var i = start + last + 1; i < curvature.Size; i++)
                    curvature[start + last, i] = 0;
                curvature[start + last, start + last] = 1;
            }
            else if (Loss == ClassifierLoss.SquaredHinge)
            {
                // The unscaled intercept depends on all coefficients.
                for (var i = 0; i <= last; i++)
                {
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
        var weight = share * Weight / (Functions * Functions);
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

    // The derivative of the unscaled intercept with respect to a scaled coefficient.
    private double Share(int column) => column == Columns.Length ? 1 : -Columns[column].Factor * Columns[column].Centre;
}
