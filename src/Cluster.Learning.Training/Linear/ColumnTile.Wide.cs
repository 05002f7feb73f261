using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using Eight = System.Runtime.Intrinsics.Vector512<double>;

namespace Cluster.Learning.Training;

/// <remarks>
/// The 32 registers of AVX-512 let one read of a tile serve four functions. The results have the same bits as those for one at a time.
/// Each call prefetches the tile that follows.
/// </remarks>
internal sealed partial class ColumnTile
{
    private const int Functions = 4;

    /// <summary>Combines the columns for all functions. Their coefficients begin at <paramref name="first"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Combine(int start, int rows, double[][] coefficients, int first, double[][] values, ColumnTile next)
    {
        var wide = WideRows(rows, values.Length);
        for (var k = 0; k < values.Length && wide > 0; k += Functions)
            CombineWide(start, wide, coefficients.AsSpan(k), first, values.AsSpan(k), next.Ahead(k));
        for (var k = 0; k < values.Length && wide < rows; k++)
            Combine(start + wide, coefficients[k].AsSpan(first), values[k].AsSpan(wide..rows));
    }

    /// <summary>Adds the products for all functions. Their sums begin at <paramref name="first"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void AddProducts(int start, int rows, double[][] factors, Int128[][] sums, int first, ColumnTile next)
    {
        var wide = WideRows(rows, factors.Length);
        for (var k = 0; k < factors.Length && wide > 0; k += Functions)
            AddProductsWide(start, wide, factors.AsSpan(k), sums.AsSpan(k), first, next.Ahead(k));
        for (var k = 0; k < factors.Length && wide < rows; k++)
            AddProducts(start + wide, factors[k].AsSpan(wide..rows), sums[k].AsSpan(first));
    }

    private static int WideRows(int rows, int functions) => Simd.Has512 && functions > 1 ? rows & -Eight.Count : 0;

    // The last function takes the place of those that are missing.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ref double Of(Span<double[]> functions, int k, int first = 0) => ref functions[Math.Min(k, functions.Length - 1)][first];

    private Span<double[]> Ahead(int function) => _columns.AsSpan(function == 0 ? 0 : 2, 2);

    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private void CombineWide(int start, int rows, Span<double[]> coefficients, int first, Span<double[]> values, Span<double[]> ahead)
    {
        ref double x0 = ref _columns[0][start], x1 = ref _columns[1][start], x2 = ref _columns[2][start], x3 = ref _columns[3][start];
        ref double v0 = ref Of(values, 0), v1 = ref Of(values, 1), v2 = ref Of(values, 2), v3 = ref Of(values, 3);
        ref double next0 = ref ahead[0][start], next1 = ref ahead[1][start];
        Four w0 = Four.All(ref Of(coefficients, 0, first)), w1 = Four.All(ref Of(coefficients, 1, first));
        Four w2 = Four.All(ref Of(coefficients, 2, first)), w3 = Four.All(ref Of(coefficients, 3, first));
        var centres = Four.All(ref _centres[0]);
        for (nuint row = 0; row < (nuint)rows; row += 8)
        {
            Simd.Prefetch(ref Unsafe.Add(ref next0, row));
            Simd.Prefetch(ref Unsafe.Add(ref next1, row));
            var x = centres.Center(ref x0, ref x1, ref x2, ref x3, row);
            x.Combine(w0, ref v0, row);
            if (values.Length > 1)
                x.Combine(w1, ref v1, row);
            if (values.Length > 2)
                x.Combine(w2, ref v2, row);
            if (values.Length > 3)
                x.Combine(w3, ref v3, row);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private void AddProductsWide(int start, int rows, Span<double[]> factors, Span<Int128[]> sums, int first, Span<double[]> ahead)
    {
        ref double x0 = ref _columns[0][start], x1 = ref _columns[1][start], x2 = ref _columns[2][start], x3 = ref _columns[3][start];
        ref double f0 = ref Of(factors, 0), f1 = ref Of(factors, 1), f2 = ref Of(factors, 2), f3 = ref Of(factors, 3);
        ref double next0 = ref ahead[0][start], next1 = ref ahead[1][start];
        Four centres = Four.All(ref _centres[0]), offsets = Four.All(ref Unsafe.As<ProductGrid, double>(ref _grids[0]));
        Four s0 = default, s1 = default, s2 = default, s3 = default;
        for (nuint row = 0; row < (nuint)rows; row += 8)
        {
            Simd.Prefetch(ref Unsafe.Add(ref next0, row));
            Simd.Prefetch(ref Unsafe.Add(ref next1, row));
            var x = centres.Center(ref x0, ref x1, ref x2, ref x3, row);
            s0.AddRounded(x, Vector512.LoadUnsafe(ref f0, row), offsets);
            s1.AddRounded(x, Vector512.LoadUnsafe(ref f1, row), offsets);
            if (factors.Length > 2)
            {
                s2.AddRounded(x, Vector512.LoadUnsafe(ref f2, row), offsets);
                s3.AddRounded(x, Vector512.LoadUnsafe(ref f3, row), offsets);
            }
        }

        ReadOnlySpan<Vector256<long>> totals = [s0.Totals(), s1.Totals(), s2.Totals(), s3.Totals()];
        for (var k = 0; k < Math.Min(Functions, sums.Length); k++)
        {
            for (var i = 0; i < Width; i++)
                sums[k][first + i] += unchecked(totals[k][i] - rows * BitConverter.DoubleToInt64Bits(_grids[i].Offset));
        }
    }

    /// <summary>A vector for each column of the tile.</summary>
    [method: MethodImpl(MethodImplOptions.AggressiveInlining)]
    private struct Four(Eight a, Eight b, Eight c, Eight d)
    {
        private Eight _a = a;
        private Eight _b = b;
        private Eight _c = c;
        private Eight _d = d;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public static Four All(ref double values) => new(
            Vector512.Create(values), Vector512.Create(Unsafe.Add(ref values, 1)),
            Vector512.Create(Unsafe.Add(ref values, 2)), Vector512.Create(Unsafe.Add(ref values, 3)));

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public readonly Four Center(ref double x0, ref double x1, ref double x2, ref double x3, nuint row) => new(
            Vector512.LoadUnsafe(ref x0, row) - _a, Vector512.LoadUnsafe(ref x1, row) - _b,
            Vector512.LoadUnsafe(ref x2, row) - _c, Vector512.LoadUnsafe(ref x3, row) - _d);

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public readonly void Combine(in Four weights, ref double values, nuint row)
        {
            var sum = Vector512.FusedMultiplyAdd(_a, weights._a, Vector512.LoadUnsafe(ref values, row));
            sum = Vector512.FusedMultiplyAdd(_c, weights._c, Vector512.FusedMultiplyAdd(_b, weights._b, sum));
            Vector512.FusedMultiplyAdd(_d, weights._d, sum).StoreUnsafe(ref values, row);
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public void AddRounded(in Four x, Eight factors, in Four offsets)
        {
            _a = (_a.AsInt64() + Vector512.FusedMultiplyAdd(x._a, factors, offsets._a).AsInt64()).AsDouble();
            _b = (_b.AsInt64() + Vector512.FusedMultiplyAdd(x._b, factors, offsets._b).AsInt64()).AsDouble();
            _c = (_c.AsInt64() + Vector512.FusedMultiplyAdd(x._c, factors, offsets._c).AsInt64()).AsDouble();
            _d = (_d.AsInt64() + Vector512.FusedMultiplyAdd(x._d, factors, offsets._d).AsInt64()).AsDouble();
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public readonly Vector256<long> Totals() => Vector256.Create(
            Vector512.Sum(_a.AsInt64()), Vector512.Sum(_b.AsInt64()), Vector512.Sum(_c.AsInt64()), Vector512.Sum(_d.AsInt64()));
    }
}
