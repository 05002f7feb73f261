namespace Cluster.Learning.Training;

/// <summary>
/// Finds the median of each column without sorting: each of eight passes fixes eight more bits of the middle value, by counting the values
/// that share those found so far.
/// </summary>
/// <param name="Middles">The two middle values of each column. They coincide if the count is odd.</param>
/// <param name="Shift">The position of the bits that this pass finds.</param>
internal sealed record MedianPass(MedianPass.Sought[] Middles, int Shift) : Pass<FittedImputer, DigitCounts>
{
    private const int DigitBits = 8;

    /// <summary>The search state for one value.</summary>
    /// <param name="Prefix">The leading bits found so far.</param>
    /// <param name="Rank">How many values with these leading bits are smaller.</param>
    internal readonly record struct Sought(ulong Prefix, long Rank);

    /// <summary>The first pass.</summary>
    /// <param name="counts">How many values each column has.</param>
    public static MedianPass First(long[] counts) =>
        new([.. counts.SelectMany(count => new[] { new Sought(0, (count - 1) / 2), new Sought(0, count / 2) })], 64 - DigitBits);

    /// <inheritdoc/>
    protected override DigitCounts ComputeBlock(FeatureBlock block)
    {
        var counts = new long[Middles.Length << DigitBits];
        for (var i = 0; i < Middles.Length; i++)
        {
            var prefix = Middles[i].Prefix;
            foreach (var value in block.Columns[i / 2])
            {
                if (double.IsNaN(value))
                    continue;
                var leading = ToOrdered(value) >> Shift;
                if (leading >> DigitBits == prefix)
                    counts[(i << DigitBits) + (int)(leading & ((1 << DigitBits) - 1))]++;
            }
        }
        return new DigitCounts(counts);
    }

    /// <inheritdoc/>
    protected override TrainingStep<FittedImputer> Next(DigitCounts merged)
    {
        var next = new Sought[Middles.Length];
        for (var i = 0; i < next.Length; i++)
        {
            var (rank, digit) = (Middles[i].Rank, 0);
            while (rank >= merged.Counts[(i << DigitBits) + digit])
                rank -= merged.Counts[(i << DigitBits) + digit++];
            next[i] = new Sought(Middles[i].Prefix << DigitBits | (uint)digit, rank);
        }
        if (Shift > 0)
            return new MedianPass(next, Shift - DigitBits);

        var medians = new double[next.Length / 2];
        for (var column = 0; column < medians.Length; column++)
        {
            var (lower, upper) = (FromOrdered(next[2 * column].Prefix), FromOrdered(next[2 * column + 1].Prefix));
            // Halve first if the sum would overflow.
            medians[column] = double.IsFinite(lower + upper) ? (lower + upper) / 2 : lower / 2 + upper / 2;
        }
        return new Trained<FittedImputer>(new FittedImputer(medians));
    }

    // Maps doubles to integers with the same sort order.
    private static ulong ToOrdered(double value)
    {
        var bits = BitConverter.DoubleToUInt64Bits(value);
        return bits >> 63 == 0 ? bits | 1UL << 63 : ~bits;
    }

    private static double FromOrdered(ulong ordered) =>
        BitConverter.UInt64BitsToDouble(ordered >> 63 == 1 ? ordered & ~(1UL << 63) : ~ordered);
}

/// <summary>Counts that add up over blocks.</summary>
internal sealed record DigitCounts(long[] Counts) : Partial
{
    /// <inheritdoc/>
    public override Partial Merge(Partial other)
    {
        var counts = ((DigitCounts)other).Counts;
        for (var i = 0; i < Counts.Length; i++)
            Counts[i] += counts[i];
        return this;
    }
}
