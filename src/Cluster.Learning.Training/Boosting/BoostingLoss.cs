using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>The first and second derivative of a row's loss, in single precision as in scikit-learn.</summary>
internal readonly record struct RowGradient(float Gradient, float Hessian);

/// <summary>Half the squared error, or the log loss. A row has one score, or one for each class if there are more than two.</summary>
/// <param name="Classes">The classes that have rows; empty for a regression. Targets are indexes into this list.</param>
/// <param name="Baseline">The scores before the first tree.</param>
internal sealed record BoostingLoss(int[] Classes, double[] Baseline)
{
    /// <summary>The distance from 1 to the next double.</summary>
    public const double Epsilon = 1.0 / (1L << 52);

    private const int RowsPerBatch = 512;

    /// <summary>Finds the classes, and the best constant scores for some rows.</summary>
    public static BoostingLoss Fit(bool isClassifier, double[] target, double[]? weights, int[] rows)
    {
        if (!isClassifier)
        {
            var mean = rows.Sum(row => target[row] * (weights?[row] ?? 1)) / rows.Sum(row => weights?[row] ?? 1);
            return new BoostingLoss([], [mean]);
        }

        int[] classes = [.. ClassNumbers.From(target, out var count).Distinct().Order()];
        if (classes is [var only])
            throw new OneClassException(only);
        var sums = new double[count];
        foreach (var row in rows)
            sums[(int)target[row]] += weights?[row] ?? 1;
        var (total, least) = (sums.Sum(), classes.Length == 2 ? 10 * Epsilon : Epsilon);
        var logs = Array.ConvertAll(classes, number => Logarithm.Natural(Math.Clamp(sums[number] / total, least, 1 - least)));
        var center = logs.Sum() / logs.Length;
        return new BoostingLoss(classes, logs is [var no, var yes] ? [yes - no] : Array.ConvertAll(logs, log => log - center));
    }

    /// <summary>The initial scores, before any tree is applied.</summary>
    public double[][] Start(int rows) => Array.ConvertAll(Baseline, score => Enumerable.Repeat(score, rows).ToArray());

    /// <summary>Computes the derivatives of each row's loss with respect to each of its scores.</summary>
    public void Derive(double[][] scores, double[] target, double[]? weights, RowGradient[][] results)
    {
        var powers = Array.ConvertAll(scores, _ => new double[RowsPerBatch]);
        var ones = Enumerable.Repeat(1.0, RowsPerBatch).ToArray();
        for (var start = 0; start < target.Length; start += RowsPerBatch)
        {
            var truth = target.AsSpan(start, Math.Min(RowsPerBatch, target.Length - start));
            var factors = weights is null ? ones : weights.AsSpan(start);
            if (Classes.Length == 0)
            {
                DeriveSquares(scores[0].AsSpan(start), truth, factors, results[0].AsSpan(start));
            }
            else if (Classes.Length == 2)
            {
                Lanes.Shift(scores[0].AsSpan(start, truth.Length), 0, -1, powers[0]);
                Exponential.Of(powers[0]);
                DeriveTwo(powers[0], truth, factors, results[0].AsSpan(start));
            }
            else
            {
                Raise(scores, start, truth.Length, powers);
                DeriveMany(powers, truth, factors, results, start);
            }
        }
    }

    /// <summary>The loss of each row.</summary>
    public double[] Of(double[][] scores, double[] target)
    {
        if (Classes.Length == 0)
            return [.. scores[0].Zip(target, (score, truth) => 0.5 * (score - truth) * (score - truth))];
        var probabilities = Probabilities(scores);
        return [.. target.Select((truth, row) => -Logarithm.Natural(Math.Max(probabilities[(int)truth][row], 1e-300)))];
    }

    /// <summary>For each of <see cref="Classes"/> the probability of each row.</summary>
    public double[][] Probabilities(double[][] scores)
    {
        var sums = new double[scores[0].Length];
        var powers = Array.ConvertAll(Classes, _ => new double[sums.Length]);
        Raise(scores is [var second] ? [new double[sums.Length], second] : scores, 0, sums.Length, powers);
        foreach (var column in powers)
            Lanes.AddScaled(column, 1, sums);
        foreach (var column in powers)
        {
            for (var row = 0; row < sums.Length; row++)
                column[row] /= sums[row];
        }
        return powers;
    }

    // e to the power of each score minus the row's largest.
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private static void Raise(double[][] scores, int start, int rows, double[][] powers)
    {
        for (var row = 0; row < rows; row++)
        {
            var largest = double.MinValue;
            foreach (var column in scores)
                largest = double.MaxNative(largest, column[start + row]);
            for (var i = 0; i < scores.Length; i++)
                powers[i][row] = scores[i][start + row] - largest;
        }
        foreach (var column in powers)
            Exponential.Of(column.AsSpan(0, rows));
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private static void DeriveSquares(Span<double> scores, Span<double> truth, Span<double> weights, Span<RowGradient> results)
    {
        for (var row = 0; row < truth.Length; row++)
            results[row] = new((float)(weights[row] * (scores[row] - truth[row])), (float)weights[row]);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private static void DeriveTwo(Span<double> odds, Span<double> truth, Span<double> weights, Span<RowGradient> results)
    {
        for (var row = 0; row < truth.Length; row++)
        {
            var yes = 1 / (1 + odds[row]);
            var no = odds[row] * yes;
            results[row] = new((float)(weights[row] * ((1 - truth[row]) * yes - truth[row] * no)), (float)(weights[row] * (yes * no)));
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private static void DeriveMany(double[][] powers, Span<double> truth, Span<double> weights, RowGradient[][] results, int start)
    {
        for (var row = 0; row < truth.Length; row++)
        {
            var sum = 0.0;
            foreach (var column in powers)
                sum += column[row];
            for (var i = 0; i < powers.Length; i++)
            {
                var share = powers[i][row] / sum;
                var error = share - Unsafe.BitCast<bool, byte>((int)truth[row] == i);
                results[i][start + row] = new((float)(error * weights[row]), (float)(share * (1.0 - share) * weights[row]));
            }
        }
    }
}
