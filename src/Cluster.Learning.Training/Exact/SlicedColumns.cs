using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>
/// Some rows of several columns, cut into slices: the operand of <see cref="ProductSums"/>. Reused from one group of rows to the next.
/// </summary>
internal sealed class SlicedColumns
{
    /// <summary>The number of rows per group, small enough to stay in the CPU cache.</summary>
    public const int Rows = 512;

    /// <summary>The distance between slices. At a multiple of 4 KiB, they would compete for the same cache sets.</summary>
    public const int Stride = Rows + 8;

    // Adding and subtracting 1.5 * 2^52 rounds to an integer.
    private const double Rounder = 6755399441055744;

    private readonly int[] _offsets;
    private readonly double[] _values;
    private readonly int _start;

    public SlicedColumns(IReadOnlyList<SliceFormat> formats)
    {
        Formats = [.. formats];
        _offsets = new int[Formats.Length];
        for (var column = 0; column < Formats.Length; column++)
        {
            _offsets[column] = Width;
            Width += Formats[column].Slices;
        }

        // Products are computed four slices at a time. The padding slices stay zero.
        Width = (Width + 3) & ~3;
        _values = new double[Width * Stride + 8];

        // A load across two cache lines costs double. The GC does not move large arrays, and moving a small one only costs speed.
        _start = (int)(-Marshal.UnsafeAddrOfPinnedArrayElement(_values, 0) & 63) / sizeof(double);
    }

    /// <summary>The format of each column.</summary>
    public SliceFormat[] Formats { get; }

    /// <summary>Number of slices of all columns, rounded up to a multiple of four.</summary>
    public int Width { get; }

    /// <summary>The slices, <see cref="Stride"/> apart, each with <see cref="Rows"/> values.</summary>
    public ReadOnlySpan<double> Values => _values.AsSpan(_start, Width * Stride);

    /// <summary>The index of the first slice of a column.</summary>
    public int Offset(int column) => _offsets[column];

    /// <summary>Slices the values of one column. The remaining rows are zeroed so that they add nothing.</summary>
    /// <param name="column">The column.</param>
    /// <param name="values">Its values.</param>
    /// <param name="factors">A factor to multiply each value by first; empty for none.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Set(int column, ReadOnlySpan<double> values, ReadOnlySpan<double> factors = default)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(values.Length, Rows);
        var format = Formats[column];
        var scale = Vector.Create(Math.ScaleB(1, SliceFormat.FirstBits - format.Exponent));
        var further = Vector.Create((double)(1 << SliceFormat.FurtherBits));
        var rounder = Vector.Create(Rounder);
        var slices = _values.AsSpan(_start + _offsets[column] * Stride, format.Slices * Stride);
        if (values.Length < Rows)
        {
            slices.Clear();
            if (factors.IsEmpty)
                values.CopyTo(slices);
            else
                Lanes.Multiply(values, factors, slices[..values.Length]);
            values = slices[..((values.Length + 7) & ~7)];
            factors = default;
        }

        var isScaled = !factors.IsEmpty;
        ref var source = ref MemoryMarshal.GetReference(values);
        ref var factor = ref MemoryMarshal.GetReference(isScaled ? factors[..values.Length] : factors);
        ref var first = ref MemoryMarshal.GetReference(slices);
        for (nuint row = 0; row < (nuint)values.Length; row += (nuint)Vector<double>.Count)
        {
            // Scaling by a power of two and subtracting the rounded part are both exact.
            var rest = (isScaled
                ? Vector.LoadUnsafe(ref source, row) * Vector.LoadUnsafe(ref factor, row)
                : Vector.LoadUnsafe(ref source, row)) * scale;
            var whole = rest + rounder - rounder;
            whole.StoreUnsafe(ref first, row);
            for (var place = row + Stride; place < (nuint)slices.Length; place += Stride)
            {
                rest = (rest - whole) * further;
                whole = rest + rounder - rounder;
                whole.StoreUnsafe(ref first, place);
            }
        }
    }
}
