namespace Cluster.Learning.Training;

/// <summary>Scores of predicted probabilities.</summary>
internal static class ProbabilityScores
{
    /// <summary>The minimum change in the sum of the two rates between points of a curve.</summary>
    private const double CurveStep = 0.005;

    /// <summary>The sum whose mean is scikit-learn's <c>log_loss</c>. A probability of zero counts as 2^-52.</summary>
    /// <param name="truth">The class index of each row. An index beyond the classes has probability zero.</param>
    /// <param name="probabilities">For each class the probability of each row.</param>
    public static ExactTotal LogLoss(ReadOnlySpan<int> truth, double[][] probabilities)
    {
        var smallest = Math.ScaleB(1, -52);
        var total = new ExactTotal();
        for (var row = 0; row < truth.Length; row++)
        {
            var own = truth[row] < probabilities.Length ? probabilities[truth[row]][row] : 0;
            total.Add(-Logarithm.Natural(Math.Clamp(own, smallest, 1 - smallest)));
        }
        return total;
    }

    /// <summary>Measures how well scores separate a class from the rest. Returns null if either array is empty. Sorts both.</summary>
    /// <param name="positives">The scores of the rows of the class.</param>
    /// <param name="negatives">The scores of the other rows.</param>
    public static ClassRanking? Rank(double[] positives, double[] negatives)
    {
        if (positives.Length == 0 || negatives.Length == 0)
            return null;
        Array.Sort(positives);
        Array.Sort(negatives);
        if (double.IsNaN(positives[0]) || double.IsNaN(negatives[0]))
            throw new ArithmeticException("The model gives NaN as a probability. Look for extremely large numbers in the table.");

        // A pair with equal scores counts half, so the area is counted in halves.
        var (halves, precisions, points, shown) = (0L, new ExactTotal(), new List<RankedPoint>(), double.NegativeInfinity);
        for (var (found, wrong, isLast) = (0, 0, false); !isLast;)
        {
            var threshold = Math.Max(Next(positives, found), Next(negatives, wrong));
            var (foundBefore, wrongBefore) = (found, wrong);
            while (Next(positives, found) == threshold)
                found++;
            while (Next(negatives, wrong) == threshold)
                wrong++;
            var point = new RankedPoint(
                threshold, (double)wrong / negatives.Length, (double)found / positives.Length, found / ((double)found + wrong));
            halves += (wrong - wrongBefore) * ((long)found + foundBefore);
            precisions.AddProduct(found - foundBefore, point.Precision);
            isLast = found == positives.Length && wrong == negatives.Length;
            if (isLast || point.FalsePositiveRate + point.Recall - shown >= CurveStep)
            {
                points.Add(point);
                shown = point.FalsePositiveRate + point.Recall;
            }
        }
        return new ClassRanking(halves / (2.0 * positives.Length * negatives.Length), precisions.Mean(positives.Length), points);

        static double Next(double[] sorted, int taken) => taken < sorted.Length ? sorted[^(taken + 1)] : double.NegativeInfinity;
    }
}

/// <summary>Scikit-learn's <c>roc_auc_score</c> and <c>average_precision_score</c>, and some points of their curves.</summary>
internal sealed record ClassRanking(double RocAuc, double AveragePrecision, List<RankedPoint> Points);

/// <summary>The result of predicting the class for all rows that score at least the threshold.</summary>
internal readonly record struct RankedPoint(double Threshold, double FalsePositiveRate, double Recall, double Precision);
