using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Cluster.Learning.Training;

/// <summary>The means of some rows, and the sums of the products of their deviations from them.</summary>
/// <param name="Rows">The number of rows.</param>
/// <param name="Origin">The first row. Means are kept relative to it, so columns such as timestamps lose no digits.</param>
/// <param name="Offsets">The means minus the origin.</param>
/// <param name="Products">The lower triangle of the sums, row by row.</param>
internal sealed record Scatter(long Rows, double[] Origin, double[] Offsets, double[] Products)
{
    public const int GroupRows = 512;

    // Columns a multiple of 4 KiB apart would compete for the same cache sets.
    private const int Stride = GroupRows + 8;

    public double[] Means => [.. Origin.Zip(Offsets, (origin, offset) => origin + offset)];

    public double this[int one, int other] => Products[Index(Math.Max(one, other), Math.Min(one, other))];

    /// <summary>Sums up to <see cref="GroupRows"/> rows. It overwrites a spare array of products, if there is one.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static Scatter Of(double[][] columns, int start, int rows, double[]? spare = null)
    {
        var width = columns.Length;
        var scatter = new Scatter(rows, new double[width], new double[width], spare ?? new double[Index(width, 0)]);
        if (width >= WideProducts.MinColumns)
        {
            var shifted = new double[GroupRows];
            for (var i = 0; i < width; i++)
            {
                Lanes.Shift(columns[i].AsSpan(start, rows), scatter.Origin[i] = columns[i][start], 1, shifted);
                scatter.Offsets[i] = Sum(shifted) / rows;
            }

            WideProducts.Set(scatter, columns, start);
            return scatter;
        }

        var buffer = ArrayPool<double>.Shared.Rent((width + 4) * Stride);
        var centered = buffer.AsSpan((int)(-Marshal.UnsafeAddrOfPinnedArrayElement(buffer, 0) & 63) / sizeof(double));
        centered.Slice(width * Stride, (-width & 3) * Stride).Clear();
        for (var i = 0; i < width; i++)
        {
            var values = centered.Slice(i * Stride, GroupRows);
            values[rows..].Clear();
            Lanes.Shift(columns[i].AsSpan(start, rows), scatter.Origin[i] = columns[i][start], 1, values);
            Lanes.Shift(values[..rows], scatter.Offsets[i] = Sum(values) / rows, 1, values);
        }
        for (int i = 0, tile = 0; i < width; i += 4)
        {
            for (var j = 0; j < Math.Min(width, i + 4); j += 2)
                scatter.SetTile(centered, i, j, columns[Math.Min(tile++, width - 1)].AsSpan(start + rows));
        }
        ArrayPool<double>.Shared.Return(buffer);
        return scatter;
    }

    /// <summary>The sum of four lanes in a fixed order, which <see cref="Vector256.Sum"/> does not promise.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static double Total(Vector256<double> lanes)
    {
        var halves = lanes.GetLower() + lanes.GetUpper();
        return halves[0] + halves[1];
    }

    /// <summary>Adds the rows that follow these (Chan, Golub and LeVeque, 1979). It reuses the memory of this instance.</summary>
    public Scatter Append(Scatter next)
    {
        var (share, steps) = ((double)next.Rows / (Rows + next.Rows), new double[Origin.Length]);
        Lanes.AddScaled(next.Products, 1, Products);
        for (var i = 0; i < steps.Length; i++)
        {
            steps[i] = next.Origin[i] - Origin[i] + (next.Offsets[i] - Offsets[i]);
            Lanes.AddScaled(steps, steps[i] * Rows * share, Products.AsSpan(Index(i, 0), i + 1));
        }
        Lanes.AddScaled(steps, share, Offsets);
        return this with { Rows = Rows + next.Rows };
    }

    public static int Index(int row, int column) => row * (row + 1) / 2 + column;

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static double Sum(ReadOnlySpan<double> group)
    {
        var values = MemoryMarshal.Cast<double, Vector256<double>>(group);
        var sum = Vector256<double>.Zero;
        for (var i = 0; i < values.Length; i += 4)
            sum += values[i] + values[i + 1] + (values[i + 2] + values[i + 3]);
        return Total(sum);
    }

    // Row i goes to lane i mod 4 on every processor, for identical results.
    // Four columns by two, whose sums stay in registers. Meanwhile, it prefetches a column of the next group.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private unsafe void SetTile(ReadOnlySpan<double> centered, int i, int j, ReadOnlySpan<double> next)
    {
        var ahead = (double*)Unsafe.AsPointer(ref MemoryMarshal.GetReference(next));
        ref var left = ref MemoryMarshal.GetReference(centered.Slice(i * Stride, 4 * Stride));
        ref var right = ref MemoryMarshal.GetReference(centered.Slice(j * Stride, 2 * Stride));
        Vector256<double> a0 = default, a1 = default, b0 = default, b1 = default, c0 = default, c1 = default, d0 = default, d1 = default;
        for (var row = 0; row < GroupRows; row += 4)
        {
            if (Sse.IsSupported)
                Sse.Prefetch1(ahead + row);
            var (one, two) = (Vector256.LoadUnsafe(ref right), Vector256.LoadUnsafe(ref right, Stride));
            Add(Vector256.LoadUnsafe(ref left), one, two, ref a0, ref a1);
            Add(Vector256.LoadUnsafe(ref left, Stride), one, two, ref b0, ref b1);
            Add(Vector256.LoadUnsafe(ref left, 2 * Stride), one, two, ref c0, ref c1);
            Add(Vector256.LoadUnsafe(ref left, 3 * Stride), one, two, ref d0, ref d1);
            left = ref Unsafe.Add(ref left, 4);
            right = ref Unsafe.Add(ref right, 4);
        }
        ReadOnlySpan<double> totals = [Total(a0), Total(a1), Total(b0), Total(b1), Total(c0), Total(c1), Total(d0), Total(d1)];
        for (var k = 0; k < totals.Length; k++)
        {
            if (i + k / 2 < Origin.Length && j + k % 2 <= i + k / 2)
                Products[Index(i + k / 2, j + k % 2)] = totals[k];
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Add(
        Vector256<double> value, Vector256<double> one, Vector256<double> two, ref Vector256<double> first, ref Vector256<double> second)
    {
        first = Vector256.FusedMultiplyAdd(value, one, first);
        second = Vector256.FusedMultiplyAdd(value, two, second);
    }
}
