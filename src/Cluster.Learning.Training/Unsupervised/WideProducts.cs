using System.Buffers;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using static Cluster.Learning.Training.Simd;

namespace Cluster.Learning.Training;

/// <summary>
/// Computes the products of a <see cref="Scatter"/> with many columns, in blocks that stay in the processor's caches. Each lane has a sum
/// of its own and adds the rows in order, so the bits do not depend on the vector width.
/// </summary>
internal static class WideProducts
{
    public const int MinColumns = 64;

    private const int Rows = 64;
    private const int Height = 4;

    /// <summary>The columns of a panel, which is stored row by row. It is a multiple of three vectors of any width.</summary>
    private const int Panel = 24;

    /// <summary>Fills the products of a scatter whose means are known.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void Set(Scatter scatter, double[][] columns, int start)
    {
        var width = (columns.Length + Panel - 1) / Panel * Panel;
        var buffer = ArrayPool<double>.Shared.Rent(width * (Rows + width) + 8);
        var aligned = buffer.AsSpan((int)(-Marshal.UnsafeAddrOfPinnedArrayElement(buffer, 0) & 63) / sizeof(double));
        Span<double> panels = aligned[..(width * Rows)], sums = aligned.Slice(width * Rows, width * width);
        panels[^(Panel * Rows)..].Clear();
        for (var done = 0; done < scatter.Rows; done += Rows)
        {
            var rows = Math.Min(Rows, (int)scatter.Rows - done);
            for (var i = 0; i < columns.Length; i++)
            {
                for (var row = 0; row < rows && i + 4 < columns.Length; row += 8)
                    Prefetch(ref columns[i + 4][start + done + row]);
                Pack(columns[i].AsSpan(start + done, rows), scatter.Origin[i], scatter.Offsets[i], panels[PlaceOf(i, Rows)..]);
            }

            if (Has512)
                Add<Vector512<double>>(panels, sums, columns.Length, rows, done == 0);
            else
                Add<Vector<double>>(panels, sums, columns.Length, rows, done == 0);
        }

        for (var j = 0; j < columns.Length; j += Panel)
        {
            for (var i = j; i < columns.Length; i++)
                sums.Slice(j * width + i * Panel, Math.Min(Panel, i + 1 - j)).CopyTo(scatter.Products.AsSpan(Scatter.Index(i, j)));
        }

        ArrayPool<double>.Shared.Return(buffer);
    }

    private static int PlaceOf(int column, int rows) => column / Panel * Panel * rows + column % Panel;

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Pack(ReadOnlySpan<double> values, double origin, double offset, Span<double> panel)
    {
        ref var first = ref panel[..((values.Length - 1) * Panel + 1)][0];
        for (nint row = 0; row < values.Length; row++)
            Unsafe.Add(ref first, row * Panel) = Unsafe.Add(ref MemoryMarshal.GetReference(values), row) - origin - offset;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Add<T>(Span<double> panels, Span<double> sums, int columns, int rows, bool isFirst)
        where T : struct
    {
        for (var j = 0; j < columns; j += 3 * Count<T>())
        {
            for (var i = j & -Height; i < columns; i += Height)
            {
                ref var tile = ref sums[PlaceOf(j, panels.Length / Rows) + i * Panel];
                AddTile<T>(ref panels[PlaceOf(i, Rows)], ref panels[PlaceOf(j, Rows)], ref tile, rows, isFirst);
            }
        }
    }

    // Four columns by three vectors. The twelve sums and their operands fit into sixteen registers.
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private static void AddTile<T>(ref double left, ref double right, ref double sums, int rows, bool isFirst)
        where T : struct
    {
        for (var place = 0; place < Height * Panel; place += 8)
            Prefetch(ref Unsafe.Add(ref sums, place));
        T a0 = default, a1 = default, a2 = default, b0 = default, b1 = default, b2 = default;
        T c0 = default, c1 = default, c2 = default, d0 = default, d1 = default, d2 = default;
        for (nint row = 0; row < rows * Panel; row += Panel)
        {
            ref var across = ref Unsafe.As<double, T>(ref Unsafe.Add(ref right, row));
            T x = across, y = Unsafe.Add(ref across, 1), z = Unsafe.Add(ref across, 2), value = All<T>(Unsafe.Add(ref left, row));
            a0 = MultiplyAdd(value, x, a0);
            a1 = MultiplyAdd(value, y, a1);
            a2 = MultiplyAdd(value, z, a2);
            value = All<T>(Unsafe.Add(ref left, row + 1));
            b0 = MultiplyAdd(value, x, b0);
            b1 = MultiplyAdd(value, y, b1);
            b2 = MultiplyAdd(value, z, b2);
            value = All<T>(Unsafe.Add(ref left, row + 2));
            c0 = MultiplyAdd(value, x, c0);
            c1 = MultiplyAdd(value, y, c1);
            c2 = MultiplyAdd(value, z, c2);
            value = All<T>(Unsafe.Add(ref left, row + 3));
            d0 = MultiplyAdd(value, x, d0);
            d1 = MultiplyAdd(value, y, d1);
            d2 = MultiplyAdd(value, z, d2);
        }

        Store(ref sums, a0, a1, a2, isFirst);
        Store(ref Unsafe.Add(ref sums, Panel), b0, b1, b2, isFirst);
        Store(ref Unsafe.Add(ref sums, 2 * Panel), c0, c1, c2, isFirst);
        Store(ref Unsafe.Add(ref sums, 3 * Panel), d0, d1, d2, isFirst);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Store<T>(ref double row, T x, T y, T z, bool isFirst)
    {
        ref var sums = ref Unsafe.As<double, T>(ref row);
        sums = isFirst ? x : Plus(sums, x);
        Unsafe.Add(ref sums, 1) = isFirst ? y : Plus(Unsafe.Add(ref sums, 1), y);
        Unsafe.Add(ref sums, 2) = isFirst ? z : Plus(Unsafe.Add(ref sums, 2), z);
    }
}
