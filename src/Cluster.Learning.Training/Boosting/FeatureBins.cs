using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>Maps the values of a feature to at most 255 bins, as scikit-learn 1.9 does.</summary>
/// <param name="Edges">The largest value of each bin but the last, ascending.</param>
/// <param name="IsCategory">Whether the bins are categories, which have no order.</param>
internal sealed record FeatureBins(double[] Edges, bool IsCategory = false)
{
    /// <summary>The bin of missing values.</summary>
    public const int Missing = 255;

    /// <summary>The categories in a page. This is also the page's bin for the categories of all other pages.</summary>
    public const int PageSize = Missing - 1;

    /// <summary>The index of the block's column that has the values.</summary>
    public int Column { get; init; }

    /// <summary>A column with more categories than bins has a feature for each page of them. This is the first code of the page.</summary>
    public int? Page { get; init; }

    /// <summary>The number of bins, without that of missing values.</summary>
    public int Count => Edges.Length + 1;

    /// <summary>One bin for each of the codes from 0.</summary>
    public static FeatureBins OfCategories(int count) =>
        new([.. Enumerable.Range(0, count).SkipLast(1).Select(code => (double)code)], IsCategory: true);

    /// <summary>The features of a column of categories.</summary>
    public static IEnumerable<FeatureBins> PagesOf(int categories) => categories <= Missing
        ? [OfCategories(categories)]
        : Enumerable.Sequence(0, categories - 1, PageSize).Select(first => OfCategories(Missing) with { Page = first });

    /// <summary>One bin for each value if there are few, and quantiles otherwise. Overwrites <paramref name="sample"/>.</summary>
    public static FeatureBins OfNumbers(ArraySegment<double> sample, double[]? weights, int max)
    {
        // An edge between a number and infinity must be finite.
        foreach (ref var value in sample.AsSpan())
            value = Math.Clamp(value, double.MinValue, double.MaxValue);
        if (weights is null)
        {
            Sort(sample);
        }
        else
        {
            for (var row = 0; row < sample.Count; row++)
                sample[row] = weights[row] > 0 ? sample[row] : double.NaN;
            weights = [.. weights];
            sample.AsSpan().Sort(weights.AsSpan());
        }

        var missing = sample.TakeWhile(double.IsNaN).Count();
        var values = sample[missing..];
        double[] distinct = [.. values.Distinct().Take(max + 1)];
        var shares = Enumerable.Range(1, max - 1).Select(bin => bin * (100.0 / max) / 100);
        var edges = distinct.Length <= max ? distinct.Zip(distinct.Skip(1), Middle)
            : weights is null ? shares.Select(share => Quantile(values, share))
            : Quantiles(values, weights[missing..], shares);
        return new FeatureBins([.. edges.Distinct()]);
    }

    /// <summary>Finds the bin of each value.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Map(ReadOnlySpan<double> values, Span<byte> bins)
    {
        if (Page is { } first)
        {
            for (var row = 0; row < values.Length; row++)
                bins[row] = (byte)(double.IsNaN(values[row]) ? Missing : Math.Min((uint)((int)values[row] - first), PageSize));
            return;
        }

        Span<double> edges = stackalloc double[Missing];
        edges.Fill(double.PositiveInfinity);
        Edges.CopyTo(edges);
        bins = bins[..values.Length];
        bins.Clear();

        // A binary search that runs each step for all rows, to avoid branches and dependency stalls. NaN passes all 255 edges.
        for (var shift = 7; shift >= 0; shift--)
        {
            ref var middle = ref edges[(1 << shift) - 1];
            for (var row = 0; row < values.Length; row++)
                bins[row] += (byte)(Unsafe.BitCast<bool, byte>(!(values[row] <= Unsafe.Add(ref middle, bins[row]))) << shift);
        }
    }

    // A radix sort, with NaN first. All other silos wait while the driver sorts.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Sort(Span<double> values)
    {
        var rented = ArrayPool<long>.Shared.Rent(values.Length);
        Span<long> keys = MemoryMarshal.Cast<double, long>(values), spare = rented.AsSpan(0, values.Length);
        for (var i = 0; i < keys.Length; i++)
            keys[i] = double.IsNaN(values[i]) ? 0 : keys[i] ^ (keys[i] >> 63 | long.MinValue);
        for (var shift = 0; shift < 64; shift += 16)
        {
            SortByByte(keys, spare, shift);
            SortByByte(spare, keys, shift + 8);
        }
        foreach (ref var key in keys)
            key ^= ~key >> 63 | long.MinValue;
        ArrayPool<long>.Shared.Return(rented);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void SortByByte(Span<long> keys, Span<long> sorted, int shift)
    {
        Span<int> starts = stackalloc int[257];
        foreach (var key in keys)
            starts[(byte)(key >> shift) + 1]++;
        for (var i = 1; i < starts.Length; i++)
            starts[i] += starts[i - 1];
        foreach (var key in keys)
            sorted[starts[(byte)(key >> shift)]++] = key;
    }

    private static double Middle(double low, double high) => low / 2 + high / 2;

    // NumPy's method "averaged_inverted_cdf", with its rounding.
    private static double Quantile(ArraySegment<double> sorted, double share)
    {
        var place = sorted.Count * share - 1;
        var (low, high) = (sorted[(int)place], sorted[(int)place + 1]);
        return double.IsInteger(place) ? high - (high / 2 - low / 2) : high;
    }

    private static IEnumerable<double> Quantiles(ArraySegment<double> sorted, double[] weights, IEnumerable<double> shares)
    {
        var (total, below, row) = (weights.Sum(), weights[0], 0);
        foreach (var share in shares)
        {
            while (below < share * total)
                below += weights[++row];
            var isInside = below - share * total > BoostingLoss.Epsilon || row == sorted.Count - 1;
            yield return isInside ? sorted[row] : Middle(sorted[row], sorted[row + 1]);
        }
    }
}

/// <summary>A set of bins.</summary>
internal readonly record struct BinSet(UInt128 Low, UInt128 High)
{
    public static BinSet Of(IEnumerable<int> bins) => bins.Aggregate(default(BinSet), (set, bin) => set.With(bin));

    public BinSet With(int bin) => bin < 128 ? new(Low | UInt128.One << bin, High) : new(Low, High | UInt128.One << (bin - 128));

    /// <summary>1 if the set has the bin, and 0 otherwise.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int Bit(byte bin) => (int)(Unsafe.Add(ref Unsafe.As<BinSet, ulong>(ref Unsafe.AsRef(in this)), bin >> 6) >> bin) & 1;
}
