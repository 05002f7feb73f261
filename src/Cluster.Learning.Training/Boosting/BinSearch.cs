using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>The best split of a node, with the sums of its left child.</summary>
internal sealed record BinSplit(BoostedNode Node, BinSums Left);

/// <summary>Finds the best splits of one tree's nodes. It rounds gains and breaks ties as scikit-learn does.</summary>
/// <param name="settings">The settings.</param>
/// <param name="plan">The plan, with the bins of each feature.</param>
/// <param name="units">The units of the sums.</param>
/// <param name="root">The histogram of all rows.</param>
internal sealed class BinSearch(BoostingSettings settings, BoostingPlan plan, GradientUnits units, Histogram root)
{
    /// <summary>The minimum sum of hessians in a leaf.</summary>
    public const double MinHessian = 1e-3;

    /// <summary>A category that weighs less than this many average rows always goes right. Also smooths the others' sort keys.</summary>
    public const double CategorySupport = 10;

    /// <summary>
    /// The lower support in a page under early stopping. The validation rows would push many categories below the usual support, and
    /// early stopping limits the overfitting to them.
    /// </summary>
    public const double PageSupport = 6;

    /// <summary>The most categories of a page that one split sends left, as in LightGBM. Larger subsets fit the noise.</summary>
    private const int MaxPageSubset = 32;

    private readonly bool[] _hasMissing = Array.ConvertAll(root.Features, bins => bins[^1].Rows > 0);
    private readonly int[] _order = [.. Enumerable.Range(0, plan.Features.Length).OrderBy(feature => !plan.Features[feature].IsCategory)];

    /// <summary>The Newton step for some rows.</summary>
    public double Value(BinSums sums) => Step(sums.Gradient * units.Gradient, sums.Hessian * units.Hessian, settings.L2Regularization);

    /// <summary>The best split, or null if none has a gain.</summary>
    public BinSplit? Find(Histogram histogram, BinSums all, bool isRoot)
    {
        // scikit-learn gives the root the value 0, so it splits the root even without a gain.
        var loss = all.Gradient * units.Gradient * Value(all);
        var best = new Best { All = all, Loss = isRoot ? 0 : loss };
        foreach (var feature in _order)
        {
            if (plan.Features[feature].IsCategory)
                TryCategories(feature, histogram.Features[feature], best);
            else
                TryNumbers(feature, histogram.Features[feature], best);
        }
        if (best.Choice is not var (chosen, threshold, bins))
            return null;

        // If training saw no missing values, they go to the larger child.
        var left = BinSet.Of(bins.Select(bin => bin == plan.Features[chosen].Count ? FeatureBins.Missing : bin));
        if (!_hasMissing[chosen] && 2 * best.Left.Rows > all.Rows)
            left = left.With(FeatureBins.Missing);
        return new BinSplit(new BoostedNode(threshold, 0, chosen, left, isRoot ? Math.Max(0, best.Gain + loss) : best.Gain), best.Left);
    }

    private static double Step(double gradient, double hessian, double penalty) => -gradient / (hessian + penalty + 1e-15);

    private void TryNumbers(int feature, BinSums[] bins, Best best)
    {
        var (edges, missing) = (plan.Features[feature].Edges, bins.Length - 1);
        if (Scan(bins.AsSpan(..missing), best, isFromRight: false) is >= 0 and var last)
            best.Choice = (feature, last < edges.Length ? edges[last] : double.PositiveInfinity, Enumerable.Range(0, last + 1));
        if (bins[missing].Rows > 0 && Scan(bins.AsSpan(1..missing), best, isFromRight: true) is >= 0 and var edge)
            best.Choice = (feature, edges[edge], Enumerable.Range(0, edge + 1).Append(missing));
    }

    // With categories sorted by mean gradient, the best subset is a prefix or a suffix (Fisher, 1958).
    private void TryCategories(int feature, BinSums[] bins, Best best)
    {
        var isPage = plan.Features[feature].Page is not null;
        var support = isPage && plan.Validation.Length > 0 ? PageSupport : CategorySupport;
        var rowsPerHessian = best.All.Rows / (best.All.Hessian * units.Hessian);
        var (order, keys, count) = (new int[bins.Length], new double[bins.Length], 0);
        for (var bin = 0; bin < bins.Length; bin++)
        {
            var hessian = bins[bin].Hessian * units.Hessian;
            if (!(hessian * rowsPerHessian >= support) || (isPage && bin == FeatureBins.PageSize))
                continue;
            keys[bin] = bins[bin].Gradient * units.Gradient / (hessian + CategorySupport);
            var place = count++;
            for (; place > 0 && keys[order[place - 1]] >= keys[bin]; place--)
                order[place] = order[place - 1];
            order[place] = bin;
        }
        if (count < (isPage ? 1 : 2))
            return;

        // The categories of other pages always go right, so a page's two ends may overlap.
        var (low, high) = isPage
            ? (order[..Math.Min(count, MaxPageSubset)], order[Math.Max(0, count - MaxPageSubset)..count])
            : (order[..((count + 1) / 2)], order[(count / 2 + 1)..count]);
        Array.Reverse(high);
        foreach (var end in (ReadOnlySpan<int[]>)[low, high])
        {
            if (Scan(Array.ConvertAll(end, bin => bins[bin]), best, isFromRight: false) is >= 0 and var last)
                best.Choice = (feature, double.NaN, end[..(last + 1)]);
        }
    }

    // Moves the bins to one child in turn. Returns the index of the bin that gives a new best split, or -1.
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private int Scan(ReadOnlySpan<BinSums> bins, Best best, bool isFromRight)
    {
        var (all, least, penalty, found) = (best.All, settings.MinSamplesLeaf, settings.L2Regularization, -1);
        var left = isFromRight ? all : default;
        for (var i = isFromRight ? bins.Length - 1 : 0; (uint)i < (uint)bins.Length; i += isFromRight ? -1 : 1)
        {
            left = isFromRight ? left - bins[i] : left + bins[i];
            var right = all - left;
            if (left.Rows < least || right.Rows < least)
                continue;
            var (leftGradient, leftHessian) = (left.Gradient * units.Gradient, left.Hessian * units.Hessian);
            var (rightGradient, rightHessian) = (right.Gradient * units.Gradient, right.Hessian * units.Hessian);
            var gain = best.Loss - leftGradient * Step(leftGradient, leftHessian, penalty)
                - rightGradient * Step(rightGradient, rightHessian, penalty);
            if (gain > best.Gain && leftHessian >= MinHessian && rightHessian >= MinHessian)
                (best.Gain, best.Left, found) = (gain, left, i);
        }
        return found;
    }

    /// <summary>A node, and its best split so far.</summary>
    private sealed class Best
    {
        public BinSums All { get; init; }

        public double Loss { get; init; }

        public double Gain { get; set; }

        public BinSums Left { get; set; }

        public (int Feature, double Threshold, IEnumerable<int> LeftBins)? Choice { get; set; }
    }
}
