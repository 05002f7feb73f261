using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Cluster.Learning.Training;

/// <summary>SIMD arithmetic on columns. A row's result is bit-identical regardless of its position and the vector width.</summary>
/// <remarks>
/// These and other inner loops skip tiered compilation, because unoptimized vector code is many times slower.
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

    /// <summary>The largest magnitude; 0 if there are no values, and NaN if one of them is.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static double Largest(ReadOnlySpan<double> values)
    {
        // Without their signs, doubles are ordered like their bits.
        var (lanes, largest) = (Vector<long>.Zero, 0.0);
        foreach (var some in MemoryMarshal.Cast<double, Vector<long>>(values))
            lanes = Vector.Max(lanes, some & Vector.Create(long.MaxValue));
        for (var lane = 0; lane < Vector<long>.Count; lane++)
            largest = Math.Max(largest, BitConverter.Int64BitsToDouble(lanes[lane]));
        foreach (var value in values[(values.Length & -Vector<long>.Count)..])
            largest = Math.Max(largest, Math.Abs(value));
        return largest;
    }

    /// <summary>The dot product, computed in four lanes on every processor.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static double Dot(ReadOnlySpan<double> left, ReadOnlySpan<double> right)
    {
        var (lanes, i) = (Vector256<double>.Zero, 0);
        ref double one = ref MemoryMarshal.GetReference(left), other = ref MemoryMarshal.GetReference(right[..left.Length]);
        for (; i <= left.Length - 4; i += 4)
            lanes += Vector256.LoadUnsafe(ref one, (nuint)i) * Vector256.LoadUnsafe(ref other, (nuint)i);
        var sum = lanes[0] + lanes[1] + lanes[2] + lanes[3];
        for (; i < left.Length; i++)
            sum += left[i] * right[i];
        return sum;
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
