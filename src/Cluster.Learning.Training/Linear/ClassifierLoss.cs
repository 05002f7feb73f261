using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>The per-row loss that a linear classifier minimizes, in addition to the L2 penalty.</summary>
internal enum ClassifierLoss
{
    /// <summary>Logistic regression with two classes: one linear function, positive for the second class.</summary>
    Logistic,

    /// <summary>Logistic regression with several classes: one linear function each, turned into probabilities together.</summary>
    Softmax,

    /// <summary>The squared margin violation. Uses one-vs-rest for more than two classes.</summary>
    SquaredHinge,
}

/// <summary>First and second derivatives of the losses for a group of rows.</summary>
/// <param name="problem">The objective to minimize.</param>
/// <param name="capacity">The maximum number of rows in a group.</param>
/// <param name="withSecond">Whether second derivatives are needed.</param>
internal sealed class LossDerivatives(LinearProblem problem, int capacity, bool withSecond)
{
    /// <summary>The value of each linear function for each row. Overwritten by <see cref="Compute"/>.</summary>
    public double[][] Values { get; } = Rows(problem.Functions, capacity);

    /// <summary>The loss of each row, to about ten digits.</summary>
    public double[] Losses { get; } = Rows(1, capacity)[0];

    /// <summary>The derivative of a row's loss with respect to each function.</summary>
    public double[][] First { get; } = Rows(problem.Functions, capacity);

    /// <summary>
    /// The square roots of the magnitudes of the second derivatives, for each of the <see cref="Pairs"/>. Mixed derivatives are never
    /// positive.
    /// </summary>
    public double[][] SecondRoots { get; } = Rows(withSecond ? Pairs(problem.Loss, problem.Functions).Length : 0, capacity);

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

    /// <summary>Computes the weighted derivatives for some rows of a block.</summary>
    public void Compute(FeatureBlock block, int start, int rows)
    {
        var classes = block.Target.AsSpan(start, rows);
        switch (problem.Loss)
        {
            case ClassifierLoss.Logistic:
                Logistic(classes);
                break;
            case ClassifierLoss.Softmax:
                Softmax(classes);
                break;
            default:
                Array.Clear(Losses);
                for (var function = 0; function < First.Length; function++)
                    SquaredHinge(classes, function, problem.Classes[First.Length == 1 ? 1 : function]);
                break;
        }
        if (block.Weights is null && problem.WeightFactor == 1)
            return;

        var weights = Values[0].AsSpan(0, rows);
        weights.Fill(problem.WeightFactor);
        if (block.Weights is not null)
            Lanes.Multiply(weights, block.Weights.AsSpan(start), weights);
        foreach (var first in First.Append(Losses))
            Lanes.Multiply(first, weights, first.AsSpan(0, rows));
        for (var row = 0; row < rows && withSecond; row++)
            weights[row] = Math.Sqrt(weights[row]);
        foreach (var roots in SecondRoots)
            Lanes.Multiply(roots, weights, roots.AsSpan(0, rows));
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

    // ln(2^k m) = k ln 2 + 2 artanh((m - 1) / (m + 1)), with m near 1. The value is at least 1.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector<double> Log(Vector<double> value)
    {
        var (one, whole) = (Vector<double>.One, Vector.Create((double)(1L << 52)));
        var k = Vector.AsVectorInt64(value) - Vector.AsVectorInt64(one * 0.7071) >>> 52;
        var m = Vector.AsVectorDouble(Vector.AsVectorInt64(value) - (k << 52));
        var s = (m - one) / (m + one);
        var (s2, s4) = (s * s, s * s * (s * s));
        var series = one + s2 * (1.0 / 3) + s4 * (one / 5 + s2 * (1.0 / 7) + s4 * (one / 9 + s2 * (1.0 / 11)));
        return ((Vector.AsVectorDouble(k) | whole) - whole) * 0.6931471805599453 + 2 * s * series;
    }

    // Each array is padded to a multiple of the vector width.
    private static double[][] Rows(int count, int rows) => [.. Enumerable.Range(0, count).Select(_ => new double[(rows + 7) & ~7])];

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Logistic(ReadOnlySpan<double> classes)
    {
        var length = (classes.Length + 7) & ~7;
        var values = MemoryMarshal.Cast<double, Vector<double>>(Values[0].AsSpan(0, length));
        var first = MemoryMarshal.Cast<double, Vector<double>>(First[0].AsSpan());
        var roots = MemoryMarshal.Cast<double, Vector<double>>(withSecond ? SecondRoots[0].AsSpan() : default);
        var losses = MemoryMarshal.Cast<double, Vector<double>>(Losses.AsSpan());
        Span<Vector<long>> isRight = stackalloc Vector<long>[values.Length];
        var second = Vector.Create<double>(problem.Classes[1]);
        classes.CopyTo(First[0]);
        for (var i = 0; i < values.Length; i++)
        {
            isRight[i] = Vector.LessThan(values[i], Vector<double>.Zero) ^ Vector.Equals(first[i], second);
            values[i] = -Vector.Abs(values[i]);
            losses[i] = Vector.ConditionalSelect(isRight[i], Vector<double>.Zero, -values[i]);
        }
        Exponential.Of(Values[0].AsSpan(0, length));
        for (var i = 0; i < values.Length; i++)
        {
            // The probabilities of the likelier class and of the other one; neither is computed as one minus the other.
            var likely = Vector<double>.One / (Vector<double>.One + values[i]);
            var unlikely = values[i] * likely;
            if (withSecond)
                roots[i] = Vector.SquareRoot(likely * unlikely);
            losses[i] += Log(Vector<double>.One + values[i]);
            var wrong = Vector.ConditionalSelect(isRight[i], unlikely, likely);
            first[i] = Vector.ConditionalSelect(Vector.Equals(first[i], second), -wrong, wrong);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Softmax(ReadOnlySpan<double> classes)
    {
        var length = (classes.Length + 7) & ~7;
        var sums = MemoryMarshal.Cast<double, Vector<double>>(First[0].AsSpan(0, length));
        var losses = MemoryMarshal.Cast<double, Vector<double>>(Losses.AsSpan());
        classes.CopyTo(Losses);
        for (var i = 0; i < sums.Length; i++)
        {
            var (row, largest, own) = (i * Vector<double>.Count, Vector.Create(double.MinValue), Vector<double>.Zero);
            for (var k = 0; k < Values.Length; k++)
            {
                var value = new Vector<double>(Values[k], row);
                largest = Vector.MaxNative(largest, value);
                own = Vector.ConditionalSelect(Vector.Equals(losses[i], Vector.Create<double>(problem.Classes[k])), value, own);
            }
            foreach (var values in Values)
                (new Vector<double>(values, row) - largest).CopyTo(values, row);
            (losses[i], sums[i]) = (largest - own, Vector<double>.Zero);
        }
        foreach (var values in Values)
        {
            Exponential.Of(values.AsSpan(0, length));
            Lanes.AddScaled(values, 1, First[0].AsSpan(0, length));
        }
        for (var i = 0; i < sums.Length; i++)
        {
            losses[i] += Log(sums[i]);
            foreach (var values in Values)
                (new Vector<double>(values, i * Vector<double>.Count) / sums[i]).CopyTo(values, i * Vector<double>.Count);
        }

        for (int one = 0, pair = 0; one < First.Length; one++)
        {
            var (probabilities, first, number) = (Values[one], First[one], problem.Classes[one]);
            for (var row = 0; row < classes.Length; row++)
                first[row] = probabilities[row] - (double.ConvertToIntegerNative<int>(classes[row]) == number ? 1 : 0);
            for (var other = one; other < First.Length && withSecond; other++, pair++)
            {
                var (others, roots) = (Values[other], SecondRoots[pair]);
                for (var row = 0; row < classes.Length; row++)
                    roots[row] = Math.Sqrt(probabilities[row] * (other == one ? 1 - probabilities[row] : others[row]));
            }
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void SquaredHinge(ReadOnlySpan<double> classes, int function, int positive)
    {
        var (values, first, weights) = (Values[function], First[function], problem.ClassWeights);
        for (var row = 0; row < classes.Length; row++)
        {
            var side = 2 * ((int)classes[row] == positive ? 1 : 0) - 1;
            var missing = double.MaxNative(1 - side * values[row], 0);
            var weight = weights is not null && (side == 1 || First.Length == 1) ? weights[(int)classes[row]] : 1;
            first[row] = -2 * side * missing * weight;
            Losses[row] += missing * missing * weight;
            if (withSecond)
                SecondRoots[function][row] = missing > 0 ? Math.Sqrt(2 * weight) : 0;
        }
    }
}
