using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>
/// Arithmetic on columns, several rows side by side. Each row gets the same bits wherever it lies and whatever the processor's vectors.
/// </summary>
/// <remarks>
/// These and other inner loops are optimised when first called: until the runtime does so by itself, unoptimised vector code costs many
/// times as much.
/// </remarks>
internal static class Lanes
{
    /// <summary>Adds <paramref name="factor"/> times each value to the sum of its row.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void AddScaled(ReadOnlySpan<double> values, double factor, Span<double> sums)
    {
        var row = 0;
        var factors = Vector.Create(factor);
        ref var source = ref MemoryMarshal.GetReference(values[..sums.Length]);
        ref var target = ref MemoryMarshal.GetReference(sums);
        for (; row <= sums.Length - Vector<double>.Count; row += Vector<double>.Count)
        {
            var sum = Vector.LoadUnsafe(ref target, (nuint)row) + Vector.LoadUnsafe(ref source, (nuint)row) * factors;
            sum.StoreUnsafe(ref target, (nuint)row);
        }
        for (; row < sums.Length; row++)
            sums[row] += values[row] * factor;
    }

    /// <summary>Subtracts <paramref name="centre"/> from each value and multiplies by <paramref name="factor"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void Shift(ReadOnlySpan<double> values, double centre, double factor, Span<double> results)
    {
        var row = 0;
        var (centres, factors) = (Vector.Create(centre), Vector.Create(factor));
        ref var source = ref MemoryMarshal.GetReference(values);
        ref var target = ref MemoryMarshal.GetReference(results[..values.Length]);
        for (; row <= values.Length - Vector<double>.Count; row += Vector<double>.Count)
            ((Vector.LoadUnsafe(ref source, (nuint)row) - centres) * factors).StoreUnsafe(ref target, (nuint)row);
        for (; row < values.Length; row++)
            results[row] = (values[row] - centre) * factor;
    }

    /// <summary>Multiplies two columns row by row.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void Multiply(ReadOnlySpan<double> left, ReadOnlySpan<double> right, Span<double> products)
    {
        var row = 0;
        ref var one = ref MemoryMarshal.GetReference(left[..products.Length]);
        ref var other = ref MemoryMarshal.GetReference(right[..products.Length]);
        ref var target = ref MemoryMarshal.GetReference(products);
        for (; row <= products.Length - Vector<double>.Count; row += Vector<double>.Count)
            (Vector.LoadUnsafe(ref one, (nuint)row) * Vector.LoadUnsafe(ref other, (nuint)row)).StoreUnsafe(ref target, (nuint)row);
        for (; row < products.Length; row++)
            products[row] = left[row] * right[row];
    }
}
