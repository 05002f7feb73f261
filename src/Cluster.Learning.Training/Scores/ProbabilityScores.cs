namespace Cluster.Learning.Training;

/// <summary>Scores of predicted probabilities.</summary>
internal static class ProbabilityScores
{
    /// <summary>
    /// The mean of minus the logarithm of the probability that each row's own class was given: scikit-learn's <c>log_loss</c>. A
    /// probability of zero counts as 2^-52.
    /// </summary>
    /// <param name="truth">For each row the place of its class among <paramref name="probabilities"/>.</param>
    /// <param name="probabilities">For each class the probability of each row.</param>
    public static double LogLoss(ReadOnlySpan<int> truth, double[][] probabilities)
    {
        var smallest = Math.ScaleB(1, -52);
        var total = new ExactTotal();
        for (var row = 0; row < truth.Length; row++)
        {
            var sum = 0.0;
            foreach (var column in probabilities)
                sum += Math.Clamp(column[row], smallest, 1 - smallest);
            total.Add(-Logarithm.Natural(Math.Clamp(probabilities[truth[row]][row], smallest, 1 - smallest) / sum));
        }
        return total.Mean(truth.Length);
    }

    /// <summary>
    /// The area under the ROC curve: how likely a row of the class has a higher score than a row that is not of it, where equal scores
    /// count half.
    /// </summary>
    /// <param name="isOfClass">Whether each row is of the class.</param>
    /// <param name="scores">The score of each row: a probability or the value of a decision function.</param>
    public static double RocAuc(ReadOnlySpan<bool> isOfClass, ReadOnlySpan<double> scores)
    {
        var (sorted, flags) = (scores.ToArray(), isOfClass.ToArray());
        Array.Sort(sorted, flags);
        // Counted in halves, which are whole numbers.
        var (halves, inside, outside) = (Int128.Zero, 0L, 0L);
        for (var start = 0; start < sorted.Length;)
        {
            var (equalInside, equalOutside) = (0L, 0L);
            var end = start;
            for (; end < sorted.Length && sorted[end] == sorted[start]; end++)
            {
                if (flags[end])
                    equalInside++;
                else
                    equalOutside++;
            }
            if (end == start)
                throw new ArgumentException("A score is not a number.", nameof(scores));
            halves += (Int128)equalInside * (2 * outside + equalOutside);
            (inside, outside, start) = (inside + equalInside, outside + equalOutside, end);
        }
        if (inside == 0 || outside == 0)
            throw new ArgumentException("The area under the ROC curve needs rows of the class and other rows.", nameof(isOfClass));
        return (double)halves / (2.0 * inside * outside);
    }
}
