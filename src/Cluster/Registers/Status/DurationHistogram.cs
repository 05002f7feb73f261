using System.Collections.Immutable;

namespace Cluster.Registers;

/// <summary>
/// A histogram of durations. Bucket bounds start at 1 microsecond and grow by a factor of the square root of 2, so a quantile is accurate
/// to within 42%.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.DurationHistogram")]
public sealed record DurationHistogram
{
    /// <summary>The number of buckets. The last one holds all durations from about 36 minutes up.</summary>
    internal const int Buckets = 64;

    internal DurationHistogram(ImmutableArray<long> counts) => Counts = counts;

    /// <summary>Gets an empty histogram.</summary>
    public static DurationHistogram Empty { get; } = new([.. new long[Buckets]]);

    /// <summary>Gets the number of recorded durations.</summary>
    public long Count => Counts.Sum();

    [Id(0)]
    internal ImmutableArray<long> Counts { get; init; }

    /// <summary>
    /// Returns the smallest bucket bound that covers at least the specified fraction of the durations, or null if the histogram is empty.
    /// </summary>
    /// <param name="part">The fraction, from 0 to 1. Use 0.5 for the median.</param>
    public TimeSpan? Quantile(double part)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(part, 0);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(part, 1);
        var count = Count;
        if (count == 0)
            return null;
        var wanted = Math.Max(1, (long)Math.Ceiling(part * count));
        for (var bucket = 0; ; bucket++)
        {
            wanted -= Counts[bucket];
            if (wanted <= 0)
                return UpTo(bucket);
        }
    }

    /// <summary>
    /// Returns the fraction of the durations, from 0 to 1, that are known not to exceed a bound. Returns 0 if the histogram is empty.
    /// </summary>
    public double PartWithin(TimeSpan bound) => Count == 0 ? 0 : (double)Counts.Where((_, bucket) => UpTo(bucket) <= bound).Sum() / Count;

    /// <summary>
    /// Returns the durations recorded since an earlier reading of the same histogram. If a count has decreased because a silo is gone,
    /// returns this whole histogram.
    /// </summary>
    public DurationHistogram Since(DurationHistogram earlier)
    {
        ArgumentNullException.ThrowIfNull(earlier);
        var counts = Counts.Zip(earlier.Counts, (now, then) => now - then).ToImmutableArray();
        return counts.Any(count => count < 0) ? this : new DurationHistogram(counts);
    }

    /// <summary>Merges two histograms.</summary>
    public static DurationHistogram operator +(DurationHistogram left, DurationHistogram right)
    {
        ArgumentNullException.ThrowIfNull(left);
        ArgumentNullException.ThrowIfNull(right);
        return new DurationHistogram([.. left.Counts.Zip(right.Counts, (one, other) => one + other)]);
    }

    /// <inheritdoc cref="op_Addition"/>
    public static DurationHistogram Add(DurationHistogram left, DurationHistogram right) => left + right;

    /// <inheritdoc/>
    public bool Equals(DurationHistogram? other) => other is not null && Counts.SequenceEqual(other.Counts);

    /// <inheritdoc/>
    public override int GetHashCode() => Count.GetHashCode();

    internal static int BucketOf(TimeSpan duration)
    {
        var microseconds = duration.TotalMicroseconds;
        return microseconds <= 1 ? 0 : Math.Min(Buckets - 1, (int)Math.Ceiling(2 * Math.Log2(microseconds)));
    }

    private static TimeSpan UpTo(int bucket) => TimeSpan.FromMicroseconds(Math.Pow(2, bucket / 2.0));
}
