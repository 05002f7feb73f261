using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Cluster.Learning.Training;

/// <summary>Sums the derivatives of a node's rows by bin. Boosting spends most of its time here.</summary>
/// <remarks>
/// A row's bins are contiguous, in panels of 32 features, so a scattered row costs one cache line. A batch of rows is copied first, and
/// then summed for four features at a time, whose sums fit in the L1 cache. One vector addition updates a bin.
/// </remarks>
internal sealed class HistogramBuilder
{
    public const int PanelWidth = 32;

    private const int Bins = FeatureBins.Missing + 1;
    private const int MaxCounted = (1 << GradientUnits.MaxCountBits) - 1;
    private const int BatchRows = 2048;

    private readonly FeatureBins[] _features;
    private readonly Aligned<Vector256<byte>>[] _panels;
    private readonly Aligned<Vector256<byte>> _batch = new(BatchRows);
    private readonly Aligned<Vector128<long>> _terms = new(BatchRows);
    private readonly Aligned<Vector128<long>> _sums = new(PanelWidth * Bins);

    public HistogramBuilder(FeatureBins[] features, byte[][] columns) =>
        (_features, _panels) = (features, [.. columns.Chunk(PanelWidth).Select(Transpose)]);

    public Histogram Build(ReadOnlySpan<int> rows, RowGradient[] gradients, GradientUnits units)
    {
        var histogram = Array.ConvertAll(_features, Histogram.EmptySums);
        for (var first = 0; first < histogram.Length; first += PanelWidth)
        {
            var width = Math.Min(PanelWidth, histogram.Length - first);
            for (var start = 0; start < rows.Length; start += MaxCounted)
            {
                Sum(rows[start..Math.Min(rows.Length, start + MaxCounted)], _panels[first / PanelWidth].Span, width, gradients, units);
                for (var feature = 0; feature < width; feature++)
                    Drain(_sums.Span.Slice(feature * Bins, Bins), histogram[first + feature], 64 - units.CountBits);

                // The features that pad the last group of four have all rows in bin 0.
                for (var feature = width; feature % 4 != 0; feature++)
                    _sums.Span[feature * Bins] = default;
            }
        }
        return new Histogram(histogram);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private static Aligned<Vector256<byte>> Transpose(byte[][] columns)
    {
        var panel = new Aligned<Vector256<byte>>(columns[0].Length);
        var rows = panel.Span;
        for (var row = 0; row < rows.Length; row++)
        {
            var bins = MemoryMarshal.AsBytes(rows.Slice(row, 1));
            for (var feature = 0; feature < columns.Length; feature++)
                bins[feature] = columns[feature][row];
        }
        return panel;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private static void Gather(ReadOnlySpan<int> rows, Span<Vector256<byte>> panel, Span<Vector256<byte>> batch)
    {
        for (var i = 0; i < rows.Length; i++)
            batch[i] = panel[rows[i]];
    }

    // Adding 1.5 * 2^52 units rounds to an integer number of units, which then lies in the lowest bits.
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private static void Round(ReadOnlySpan<int> rows, RowGradient[] gradients, GradientUnits units, Span<Vector128<long>> terms)
    {
        var rounder = Vector128.Create(units.Gradient, units.Hessian) * (3L << 51);
        var offset = Vector128.Create(0, 1L << (64 - units.CountBits)) - rounder.AsInt64();
        var pairs = MemoryMarshal.Cast<RowGradient, double>(gradients.AsSpan());
        for (var i = 0; i < rows.Length; i++)
            terms[i] = (Vector128.WidenLower(Vector128.CreateScalarUnsafe(pairs[rows[i]]).AsSingle()) + rounder).AsInt64() + offset;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private static void AddFour(ref byte bins, Span<Vector128<long>> terms, ref Vector128<long> first)
    {
        ref var second = ref Unsafe.Add(ref first, Bins);
        ref var third = ref Unsafe.Add(ref second, Bins);
        ref var fourth = ref Unsafe.Add(ref third, Bins);
        foreach (var term in terms)
        {
            nuint a = bins, b = Unsafe.Add(ref bins, 1), c = Unsafe.Add(ref bins, 2), d = Unsafe.Add(ref bins, 3);
            Unsafe.Add(ref first, a) += term;
            Unsafe.Add(ref second, b) += term;
            Unsafe.Add(ref third, c) += term;
            Unsafe.Add(ref fourth, d) += term;
            bins = ref Unsafe.Add(ref bins, PanelWidth);
        }
    }

    // Moves the sums of a feature into the histogram, before their counts overflow.
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private static void Drain(Span<Vector128<long>> sums, BinSums[] totals, int hessianBits)
    {
        (sums[^1], sums[totals.Length - 1]) = (default, sums[^1]);
        var mask = (1L << hessianBits) - 1;
        for (var bin = 0; bin < totals.Length; bin++)
        {
            var (gradient, rest) = Unsafe.As<Vector128<long>, KeyValuePair<long, long>>(ref sums[bin]);
            totals[bin] += new BinSums(gradient, rest & mask, rest >>> hessianBits);
        }
        sums[..totals.Length].Clear();
    }

    private void Sum(ReadOnlySpan<int> rows, Span<Vector256<byte>> panel, int width, RowGradient[] gradients, GradientUnits units)
    {
        for (var start = 0; start < rows.Length; start += BatchRows)
        {
            var batch = rows[start..Math.Min(rows.Length, start + BatchRows)];
            Gather(batch, panel, _batch.Span);
            Round(batch, gradients, units, _terms.Span);
            for (var feature = 0; feature < width; feature += 4)
                AddFour(ref MemoryMarshal.AsBytes(_batch.Span)[feature], _terms.Span[..batch.Length], ref _sums.Span[feature * Bins]);
        }
    }

    /// <summary>A cache-line-aligned array, followed by a cache line of padding.</summary>
    private sealed class Aligned<T>(int length)
        where T : struct
    {
        private readonly long[] _words = GC.AllocateArray<long>(length * (Unsafe.SizeOf<T>() / sizeof(long)) + 16, pinned: true);

        public Span<T> Span =>
            MemoryMarshal.Cast<long, T>(_words.AsSpan((int)(-Marshal.UnsafeAddrOfPinnedArrayElement(_words, 0) & 63) / 8))[..length];
    }
}
