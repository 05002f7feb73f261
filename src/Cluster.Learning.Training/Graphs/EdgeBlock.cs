using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>
/// All edges into a range of vertices, sorted by source, target and weight. A vertex therefore receives its messages in the same order
/// however the graph is cut, and the edges of a few sources are found without a scan.
/// </summary>
/// <param name="First">The first vertex of the range.</param>
/// <param name="Count">How many vertices the range has.</param>
/// <param name="From">The source of each edge.</param>
/// <param name="To">Its target, counted from <paramref name="First"/>.</param>
/// <param name="Weights">Its weight; null if the graph has none.</param>
internal sealed record EdgeBlock(int First, int Count, int[] From, ushort[] To, double[]? Weights)
{
    public const int MaxVertices = 1 << 16;

    public long Bytes => 128 + From.Length * (Weights is null ? 6L : 14L);

    /// <summary>Builds a block from its parts of the output of <see cref="EdgeRows.Group"/>.</summary>
    public static EdgeBlock Sort(int first, int count, Span<byte> edges, bool hasWeights)
    {
        var pairs = MemoryMarshal.Cast<byte, long>(edges);
        var weights = hasWeights ? new double[pairs.Length / 2] : null;
        if (weights is null)
        {
            SortByDigits(pairs, first);
        }
        else
        {
            // Adding 0 normalizes -0 to 0, because the sort cannot distinguish them.
            for (var i = 0; i < weights.Length; i++)
                (pairs[i], weights[i]) = (pairs[2 * i], BitConverter.Int64BitsToDouble(pairs[2 * i + 1]) + 0.0);
            pairs = pairs[..weights.Length];
            pairs.Sort(weights.AsSpan());
            for (int start = 0, end = 0; start < pairs.Length; start = end)
            {
                while (end < pairs.Length && pairs[end] == pairs[start])
                    end++;
                weights.AsSpan(start..end).Sort();
            }
        }

        var (from, to) = (new int[pairs.Length], new ushort[pairs.Length]);
        for (var i = 0; i < pairs.Length; i++)
            (from[i], to[i]) = ((int)(pairs[i] >> 32), checked((ushort)((pairs[i] & uint.MaxValue) - first)));
        return new EdgeBlock(first, count, from, to, weights);
    }

    // A radix sort, whose time grows no faster than the block: two digits of the target, and three of the source.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void SortByDigits(Span<long> pairs, int first)
    {
        const int mask = (1 << 11) - 1;
        Span<long> from = pairs, to = GC.AllocateUninitializedArray<long>(pairs.Length);
        Span<int> starts = stackalloc int[mask + 2];
        foreach (var shift in (ReadOnlySpan<int>)[0, 11, 32, 43, 54])
        {
            starts.Clear();
            foreach (var pair in from)
                starts[(int)((pair - first) >> shift & mask) + 1]++;
            if (starts[1] == from.Length)
                continue;
            for (var i = 1; i < starts.Length; i++)
                starts[i] += starts[i - 1];
            foreach (var pair in from)
                to[starts[(int)((pair - first) >> shift & mask)]++] = pair;
            var sorted = to;
            to = from;
            from = sorted;
        }

        from.CopyTo(pairs);
    }
}
