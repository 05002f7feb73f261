using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Cluster.Learning.Training;

/// <summary>
/// The exact sums over rows of all products of a left and a right column. With the same columns on both sides, each pair is computed once.
/// </summary>
internal sealed class ProductSums(SlicedColumns left, SlicedColumns right)
{
    // A group of rows adds less than 2^50 to a sum of 64 bits.
    private const int GroupsBeforeOverflow = 1 << 12;

    private readonly long[] _recent = new long[left.Width * right.Width];
    private readonly ExactSum[] _total = new ExactSum[Length(left, right)];
    private int _groups;

    private bool IsSymmetric => ReferenceEquals(left, right);

    /// <summary>The index of a column pair in the packed upper triangle of a matrix with <paramref name="columns"/> columns.</summary>
    public static int SymmetricIndex(int columns, int one, int other)
    {
        var (row, column) = one <= other ? (one, other) : (other, one);
        return row * columns - row * (row - 1) / 2 + column - row;
    }

    /// <summary>Adds the products of the rows that both sides hold now.</summary>
    public void Add()
    {
        for (var i = 0; i < left.Width; i += 4)
        {
            // In a symmetric matrix, tiles below the diagonal are redundant.
            for (var j = IsSymmetric ? i : 0; j < right.Width; j += Vector512.IsHardwareAccelerated ? 4 : 2)
            {
                var lefts = left.Values[(i * SlicedColumns.Stride)..];
                var rights = right.Values[(j * SlicedColumns.Stride)..];
                if (Vector512.IsHardwareAccelerated)
                    AddTile(lefts, rights, _recent.AsSpan(i * right.Width + j), right.Width);
                else
                    AddNarrowTile(lefts, rights, _recent.AsSpan(i * right.Width + j), right.Width);
            }
        }
        if (++_groups == GroupsBeforeOverflow)
            Flush();
    }

    /// <summary>
    /// Returns the integer sums in row-major order, or only the upper triangle (see <see cref="SymmetricIndex"/>) if both sides are the
    /// same. An entry's unit is two to the power of the sum of both columns' <see cref="SliceFormat.Unit"/>.
    /// </summary>
    public ExactSum[] ToArray()
    {
        Flush();
        return _total;
    }

    private static int Length(SlicedColumns left, SlicedColumns right)
    {
        var columns = left.Formats.Length;
        return ReferenceEquals(left, right) ? checked(columns * (columns + 1) / 2) : checked(columns * right.Formats.Length);
    }

    // Sixteen sums stay in registers over all rows. Every product and sum is an integer below 2^53, so neither the order nor fused
    // multiply-add affects the result.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void AddTile(ReadOnlySpan<double> left, ReadOnlySpan<double> right, Span<long> sums, int stride)
    {
        const int next = SlicedColumns.Stride;
        ref var l = ref MemoryMarshal.GetReference(left[..(4 * next)]);
        ref var r = ref MemoryMarshal.GetReference(right[..(4 * next)]);
        Vector512<double> s00 = default, s01 = default, s02 = default, s03 = default;
        Vector512<double> s10 = default, s11 = default, s12 = default, s13 = default;
        Vector512<double> s20 = default, s21 = default, s22 = default, s23 = default;
        Vector512<double> s30 = default, s31 = default, s32 = default, s33 = default;
        for (nuint row = 0; row < SlicedColumns.Rows; row += 8)
        {
            var r0 = Vector512.LoadUnsafe(ref r, row);
            var r1 = Vector512.LoadUnsafe(ref r, row + next);
            var r2 = Vector512.LoadUnsafe(ref r, row + 2 * next);
            var r3 = Vector512.LoadUnsafe(ref r, row + 3 * next);
            var value = Vector512.LoadUnsafe(ref l, row);
            s00 = Vector512.MultiplyAddEstimate(value, r0, s00);
            s01 = Vector512.MultiplyAddEstimate(value, r1, s01);
            s02 = Vector512.MultiplyAddEstimate(value, r2, s02);
            s03 = Vector512.MultiplyAddEstimate(value, r3, s03);
            value = Vector512.LoadUnsafe(ref l, row + next);
            s10 = Vector512.MultiplyAddEstimate(value, r0, s10);
            s11 = Vector512.MultiplyAddEstimate(value, r1, s11);
            s12 = Vector512.MultiplyAddEstimate(value, r2, s12);
            s13 = Vector512.MultiplyAddEstimate(value, r3, s13);
            value = Vector512.LoadUnsafe(ref l, row + 2 * next);
            s20 = Vector512.MultiplyAddEstimate(value, r0, s20);
            s21 = Vector512.MultiplyAddEstimate(value, r1, s21);
            s22 = Vector512.MultiplyAddEstimate(value, r2, s22);
            s23 = Vector512.MultiplyAddEstimate(value, r3, s23);
            value = Vector512.LoadUnsafe(ref l, row + 3 * next);
            s30 = Vector512.MultiplyAddEstimate(value, r0, s30);
            s31 = Vector512.MultiplyAddEstimate(value, r1, s31);
            s32 = Vector512.MultiplyAddEstimate(value, r2, s32);
            s33 = Vector512.MultiplyAddEstimate(value, r3, s33);
        }
        AddRow(sums, s00, s01, s02, s03);
        AddRow(sums[stride..], s10, s11, s12, s13);
        AddRow(sums[(2 * stride)..], s20, s21, s22, s23);
        AddRow(sums[(3 * stride)..], s30, s31, s32, s33);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void AddRow(Span<long> sums, Vector512<double> s0, Vector512<double> s1, Vector512<double> s2, Vector512<double> s3)
    {
        sums[3] += (long)Vector512.Sum(s3);
        sums[2] += (long)Vector512.Sum(s2);
        sums[1] += (long)Vector512.Sum(s1);
        sums[0] += (long)Vector512.Sum(s0);
    }

    // Four slices by two: without AVX-512 there are too few registers for more sums.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void AddNarrowTile(ReadOnlySpan<double> left, ReadOnlySpan<double> right, Span<long> sums, int stride)
    {
        const int next = SlicedColumns.Stride;
        ref var l = ref MemoryMarshal.GetReference(left[..(4 * next)]);
        ref var r = ref MemoryMarshal.GetReference(right[..(2 * next)]);
        Vector<double> s00 =
            default, s01 = default, s10 = default, s11 = default, s20 = default, s21 = default, s30 = default, s31 = default;
        for (nuint row = 0; row < SlicedColumns.Rows; row += (nuint)Vector<double>.Count)
        {
            var r0 = Vector.LoadUnsafe(ref r, row);
            var r1 = Vector.LoadUnsafe(ref r, row + next);
            var value = Vector.LoadUnsafe(ref l, row);
            s00 = Vector.MultiplyAddEstimate(value, r0, s00);
            s01 = Vector.MultiplyAddEstimate(value, r1, s01);
            value = Vector.LoadUnsafe(ref l, row + next);
            s10 = Vector.MultiplyAddEstimate(value, r0, s10);
            s11 = Vector.MultiplyAddEstimate(value, r1, s11);
            value = Vector.LoadUnsafe(ref l, row + 2 * next);
            s20 = Vector.MultiplyAddEstimate(value, r0, s20);
            s21 = Vector.MultiplyAddEstimate(value, r1, s21);
            value = Vector.LoadUnsafe(ref l, row + 3 * next);
            s30 = Vector.MultiplyAddEstimate(value, r0, s30);
            s31 = Vector.MultiplyAddEstimate(value, r1, s31);
        }
        AddPair(sums, s00, s01);
        AddPair(sums[stride..], s10, s11);
        AddPair(sums[(2 * stride)..], s20, s21);
        AddPair(sums[(3 * stride)..], s30, s31);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void AddPair(Span<long> sums, Vector<double> s0, Vector<double> s1)
    {
        sums[1] += double.ConvertToIntegerNative<long>(Vector.Sum(s1));
        sums[0] += double.ConvertToIntegerNative<long>(Vector.Sum(s0));
    }

    private void Flush()
    {
        var next = 0;
        for (var i = 0; i < left.Formats.Length; i++)
        {
            for (var j = IsSymmetric ? i : 0; j < right.Formats.Length; j++)
                _total[next++] += Join(i, j);
        }
        Array.Clear(_recent);
        _groups = 0;
    }

    // Combines the slice sums of two columns, each shifted to its place value.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private ExactSum Join(int i, int j)
    {
        var (leftSlices, rightSlices) = (left.Formats[i].Slices, right.Formats[j].Slices);
        var sum = default(ExactSum);
        for (var a = 0; a < leftSlices; a++)
        {
            for (var b = 0; b < rightSlices; b++)
            {
                var (row, column) = (left.Offset(i) + a, right.Offset(j) + b);
                // Within one column, half of the pairs lie below the diagonal.
                if (IsSymmetric && row > column)
                    (row, column) = (column, row);
                var shift = SliceFormat.FurtherBits * (leftSlices - 1 - a + (rightSlices - 1 - b));
                sum += ExactSum.Shifted(_recent[row * right.Width + column], shift);
            }
        }
        return sum;
    }
}
