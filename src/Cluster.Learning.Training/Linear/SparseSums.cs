using System.Buffers;
using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>For each sparse feature, the sums of its products with several factors of each row.</summary>
/// <param name="Width">The number of features.</param>
/// <param name="Count">The number of factors of a row.</param>
/// <param name="Features">The features that have sums, as a block has few of a vocabulary's terms. Null for all, in order.</param>
/// <param name="Sums">The sums, feature by feature, in units of the grid.</param>
internal sealed record SparseSums(int Width, int Count, int[]? Features, long[] Sums)
{
    /// <summary>Sums a block. The factors are given row by row.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static SparseSums Of(SparseRows rows, double[] factors, int count, ProductGrid grid)
    {
        var places = ArrayPool<int>.Shared.Rent(rows.Width);
        var features = Number(rows.Indices, places.AsSpan(0, rows.Width));
        var sums = new long[features.Length * count];
        for (var row = 0; row < rows.Starts.Length - 1; row++)
            AddRow(rows.IndicesOf(row), rows.ValuesOf(row), factors.AsSpan(row * count, count), places, grid, sums);
        ArrayPool<int>.Shared.Return(places);
        return new SparseSums(rows.Width, count, features, sums);
    }

    /// <summary>The same sums in dense form, with an entry for every feature.</summary>
    public SparseSums Expand() => Features is null ? this : new SparseSums(Width, Count, null, new long[Width * Count]).Add(this);

    /// <summary>The sums of both. It may reuse the memory of this instance.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public SparseSums Add(SparseSums other)
    {
        var all = Expand();
        var (sums, more, count) = (all.Sums, other.Sums, Count);
        for (var place = 0; place * count < more.Length; place++)
        {
            var first = (other.Features?[place] ?? place) * count;
            for (var k = 0; k < count; k++)
                sums[first + k] += more[place * count + k];
        }
        return all;
    }

    // Returns the features that occur, and stores each one's index in that list.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static int[] Number(int[] indices, Span<int> places)
    {
        places.Clear();
        foreach (var feature in indices)
            places[feature] = 1;
        var features = new int[places.Count(1)];
        for (int feature = 0, found = 0; found < features.Length; feature++)
        {
            features[found] = feature;
            (places[feature], found) = (found, found + places[feature]);
        }
        return features;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void AddRow(
        ReadOnlySpan<int> indices, ReadOnlySpan<double> values, ReadOnlySpan<double> factors, int[] places, ProductGrid grid, long[] sums)
    {
        for (var i = 0; i < indices.Length; i++)
        {
            var target = sums.AsSpan(places[indices[i]] * factors.Length, factors.Length);
            var value = values[i];
            for (var k = 0; k < factors.Length; k++)
                target[k] += grid.Round(value, factors[k]);
        }
    }
}
