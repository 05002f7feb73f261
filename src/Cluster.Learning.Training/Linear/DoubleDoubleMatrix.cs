using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Cluster.Learning.Training;

/// <summary>A square matrix of <see cref="DoubleDouble"/>, stored as rows of high and of low parts.</summary>
internal sealed class DoubleDoubleMatrix
{
    private readonly double[][] _high;
    private readonly double[][] _low;

    public DoubleDoubleMatrix(int size)
    {
        Size = size;
        // Rows are padded to a multiple of the vector width, so no operation needs a remainder loop.
        var length = (size + 7) & ~7;
        _high = [.. Enumerable.Range(0, size).Select(_ => new double[length])];
        _low = [.. Enumerable.Range(0, size).Select(_ => new double[length])];
    }

    public int Size { get; }

    public DoubleDouble this[int row, int column]
    {
        get => new(_high[row][column], _low[row][column]);
        set => (_high[row][column], _low[row][column]) = (value.High, value.Low);
    }

    /// <summary>Swaps two rows and the corresponding columns.</summary>
    public void Exchange(int one, int other)
    {
        if (one == other)
            return;
        (_high[one], _high[other]) = (_high[other], _high[one]);
        (_low[one], _low[other]) = (_low[other], _low[one]);
        for (var row = 0; row < Size; row++)
            (this[row, one], this[row, other]) = (this[row, other], this[row, one]);
    }

    /// <summary>
    /// Subtracts <paramref name="factor"/> times the row <paramref name="source"/> from the row <paramref name="target"/>, from the column
    /// <paramref name="from"/> on. Some columns before it may change, too.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void SubtractRow(int target, int source, DoubleDouble factor, int from)
    {
        ref var targetHigh = ref MemoryMarshal.GetArrayDataReference(_high[target]);
        ref var targetLow = ref MemoryMarshal.GetArrayDataReference(_low[target]);
        ref var sourceHigh = ref MemoryMarshal.GetArrayDataReference(_high[source]);
        ref var sourceLow = ref MemoryMarshal.GetArrayDataReference(_low[source]);
        var (factorHigh, factorLow) = (Vector512.Create(factor.High), Vector512.Create(factor.Low));
        var end = (nuint)_high[target].Length;
        for (var column = (nuint)(from & ~7); column < end; column += 8)
        {
            var high = Vector512.LoadUnsafe(ref sourceHigh, column);
            var low = Vector512.LoadUnsafe(ref sourceLow, column);
            var product = high * factorHigh;
            var error = Vector512.FusedMultiplyAdd(high, factorHigh, -product) + (high * factorLow + low * factorHigh);

            var old = Vector512.LoadUnsafe(ref targetHigh, column);
            var sum = old - product;
            var part = sum - old;
            var rest = old - (sum - part) - (product + part) + (Vector512.LoadUnsafe(ref targetLow, column) - error);
            var rounded = sum + rest;
            rounded.StoreUnsafe(ref targetHigh, column);
            (rest - (rounded - sum)).StoreUnsafe(ref targetLow, column);
        }
    }
}
