using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>What a linear classifier minimises for each row, beside the squares of its coefficients.</summary>
internal enum ClassifierLoss
{
    /// <summary>Logistic regression with two classes: one linear function, positive for the second class.</summary>
    Logistic,

    /// <summary>Logistic regression with several classes: one linear function each, turned into probabilities together.</summary>
    Softmax,

    /// <summary>
    /// The square of how far a row lies on the wrong side of its margin; with more than two classes, each class against all others.
    /// </summary>
    SquaredHinge,
}

/// <summary>First and second derivatives of the losses for a group of rows.</summary>
/// <param name="loss">The loss.</param>
/// <param name="functions">The number of linear functions.</param>
internal sealed class LossDerivatives(ClassifierLoss loss, int functions)
{
    /// <summary>The value of each linear function for each row. Overwritten by <see cref="Compute"/>.</summary>
    public double[][] Values { get; } = Rows(functions);

    /// <summary>The derivative of a row's loss by each function.</summary>
    public double[][] First { get; } = Rows(functions);

    /// <summary>
    /// The square roots of the magnitudes of the second derivatives, for the pairs of functions that <see cref="Pairs"/> counts. Those by
    /// two different functions are never positive.
    /// </summary>
    public double[][] SecondRoots { get; } = Rows(Pairs(loss, functions).Length);

    /// <summary>The pairs of functions whose second derivative is not always zero.</summary>
    public static (int One, int Other)[] Pairs(ClassifierLoss loss, int functions) =>
    [
        .. from one in Enumerable.Range(0, functions)
           from other in Enumerable.Range(one, loss == ClassifierLoss.Softmax ? functions - one : 1)
           select (one, other),
    ];

    /// <summary>The largest magnitude that a first derivative can have, given the largest magnitude of a function.</summary>
    public static double LargestFirst(ClassifierLoss loss, double largestValue) =>
        loss == ClassifierLoss.SquaredHinge ? 2 * (1 + largestValue) : 1;

    /// <summary>The largest root of a second derivative.</summary>
    public static double LargestSecondRoot(ClassifierLoss loss) => loss == ClassifierLoss.SquaredHinge ? 1.5 : 0.5;

    /// <summary>Computes both derivatives.</summary>
    /// <param name="classes">For each row the place of its class among the classes of the training.</param>
    public void Compute(ReadOnlySpan<int> classes)
    {
        switch (loss)
        {
            case ClassifierLoss.Logistic:
                Logistic(classes);
                break;
            case ClassifierLoss.Softmax:
                Softmax(classes);
                break;
            default:
                for (var function = 0; function < functions; function++)
                    SquaredHinge(classes, function, functions == 1 ? 1 : function);
                break;
        }
    }

    /// <summary>Turns the values of linear functions into probabilities that add up to one, in place.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void ToProbabilities(ReadOnlySpan<double[]> values, int rows)
    {
        for (var row = 0; row < rows; row++)
        {
            var largest = values[0][row];
            for (var k = 1; k < values.Length; k++)
                largest = Math.Max(largest, values[k][row]);
            for (var k = 0; k < values.Length; k++)
                values[k][row] -= largest;
        }
        for (var k = 0; k < values.Length; k++)
            Exponential.Of(values[k].AsSpan(0, rows));
        for (var row = 0; row < rows; row++)
        {
            var sum = 0.0;
            for (var k = 0; k < values.Length; k++)
                sum += values[k][row];
            for (var k = 0; k < values.Length; k++)
                values[k][row] /= sum;
        }
    }

    private static double[][] Rows(int count) => [.. Enumerable.Range(0, count).Select(_ => new double[SlicedColumns.Rows])];

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Logistic(ReadOnlySpan<int> classes)
    {
        var (values, first, roots) = (Values[0], First[0], SecondRoots[0]);
        for (var row = 0; row < classes.Length; row++)
            first[row] = -Math.Abs(values[row]);
        Exponential.Of(first.AsSpan(0, classes.Length));
        for (var row = 0; row < classes.Length; row++)
        {
            // The probabilities of the likelier class and of the other one; neither is computed as one minus the other.
            var likely = 1 / (1 + first[row]);
            var unlikely = first[row] * likely;
            roots[row] = Math.Sqrt(likely * unlikely);
            var wrong = values[row] >= 0 == (classes[row] == 1) ? unlikely : likely;
            first[row] = classes[row] == 1 ? -wrong : wrong;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Softmax(ReadOnlySpan<int> classes)
    {
        ToProbabilities(Values, classes.Length);
        var pair = 0;
        for (var one = 0; one < functions; one++)
        {
            var (probabilities, first) = (Values[one], First[one]);
            for (var row = 0; row < classes.Length; row++)
                first[row] = classes[row] == one ? probabilities[row] - 1 : probabilities[row];
            for (var other = one; other < functions; other++, pair++)
            {
                var (others, roots) = (Values[other], SecondRoots[pair]);
                for (var row = 0; row < classes.Length; row++)
                    roots[row] = Math.Sqrt(probabilities[row] * (other == one ? 1 - probabilities[row] : others[row]));
            }
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void SquaredHinge(ReadOnlySpan<int> classes, int function, int positive)
    {
        var (values, first, roots) = (Values[function], First[function], SecondRoots[function]);
        for (var row = 0; row < classes.Length; row++)
        {
            var side = classes[row] == positive ? 1 : -1;
            var missing = 1 - side * values[row];
            first[row] = missing > 0 ? -2 * side * missing : 0;
            roots[row] = missing > 0 ? 1.4142135623730951 : 0;
        }
    }
}
