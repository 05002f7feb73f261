using System.Buffers;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>The sums of some rows' derivatives, as integer multiples of <see cref="GradientUnits"/>.</summary>
internal readonly record struct BinSums(long Gradient, long Hessian, long Rows)
{
    public const int Bytes = 3 * sizeof(long);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static BinSums operator +(BinSums a, BinSums b) =>
        new(a.Gradient + b.Gradient, a.Hessian + b.Hessian, a.Rows + b.Rows);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static BinSums operator -(BinSums a, BinSums b) =>
        new(a.Gradient - b.Gradient, a.Hessian - b.Hessian, a.Rows - b.Rows);
}

/// <summary>The powers of two to which one tree rounds its derivatives, so that their sums are exact in any order.</summary>
/// <param name="Gradient">The unit of gradients.</param>
/// <param name="Hessian">The unit of hessians.</param>
/// <param name="CountBits">How many upper bits of a sum of hessians count its rows while a histogram is built.</param>
internal readonly record struct GradientUnits(double Gradient, double Hessian, int CountBits)
{
    public const int MaxCountBits = 14;

    /// <summary>The finest units with which no sum overflows.</summary>
    public static GradientUnits For(RowGradient largest, int rows)
    {
        var rowBits = int.Log2(rows) + 1;
        var (bits, countBits) = (Math.Min(50, 63 - rowBits), Math.Min(rowBits, MaxCountBits));
        return new GradientUnits(Unit(largest.Gradient, bits), Unit(largest.Hessian, Math.Min(bits, 64 - 2 * countBits)), countBits);

        static double Unit(double largest, int bits) => largest == 0 ? 1 : Math.ScaleB(1, Math.ILogB(largest) + 1 - bits);
    }
}

/// <summary>The sums of a node's rows by feature and bin. A feature's last entry is that of missing values.</summary>
internal sealed record Histogram(BinSums[][] Features)
{
    private const int FullLength = FeatureBins.Missing + 1;

    // A training would otherwise leave hundreds of megabytes of these arrays to the garbage collector. The pool keeps at most 12 MB.
    private static readonly ArrayPool<BinSums> Pool = ArrayPool<BinSums>.Create(FullLength, 2048);

    public static BinSums[] EmptySums(FeatureBins feature)
    {
        var sums = feature.Count + 1 == FullLength ? Pool.Rent(FullLength) : new BinSums[feature.Count + 1];
        Array.Clear(sums);
        return sums;
    }

    /// <summary>Lets later histograms reuse the memory of this one, which must not be read again.</summary>
    public void Release()
    {
        foreach (var sums in Features.Where(sums => sums.Length == FullLength))
            Pool.Return(sums);
    }

    public void Add(Histogram other) => Add(other, 0);

    public void Subtract(Histogram other) => Add(other, -1);

    // (x ^ sign) - sign is x for 0, and -x for -1.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Add(Histogram other, long sign)
    {
        var signs = Vector.Create(sign);
        for (var feature = 0; feature < Features.Length; feature++)
        {
            var sums = MemoryMarshal.Cast<BinSums, long>(Features[feature].AsSpan());
            var terms = MemoryMarshal.Cast<BinSums, long>(other.Features[feature].AsSpan());
            var i = 0;
            for (; i <= sums.Length - Vector<long>.Count; i += Vector<long>.Count)
                (new Vector<long>(sums[i..]) + (new Vector<long>(terms[i..]) ^ signs) - signs).CopyTo(sums[i..]);
            for (; i < sums.Length; i++)
                sums[i] += (terms[i] ^ sign) - sign;
        }
    }
}
