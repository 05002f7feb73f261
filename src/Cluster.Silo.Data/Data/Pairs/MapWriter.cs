using System.Buffers;
using System.Runtime.CompilerServices;
using Cluster.Silo.Data.Blocks;

namespace Cluster.Silo.Data.Pairs;

/// <summary>Writes a table's entries to the segments of their partitions.</summary>
internal static class MapWriter
{
    /// <param name="table">The entries.</param>
    /// <param name="output">The destination.</param>
    /// <param name="first">The segment of the first partition.</param>
    /// <param name="partitions">The number of partitions.</param>
    /// <param name="place">The partitioner, or null to partition by the whole key.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void Write(KeyTable table, SegmentSet output, int first, int partitions, PlacePair? place)
    {
        // Slots ordered by partition (a counting sort), so that one buffer serves all partitions, however many there are.
        var scratch = ArrayPool<int>.Shared.Rent(3 * table.Count);
        var used = scratch.AsSpan(0, table.Count);
        var partitionOf = scratch.AsSpan(table.Count, table.Count);
        var slots = scratch.AsSpan(2 * table.Count, table.Count);
        var starts = new int[partitions + 1];
        var count = 0;
        for (var i = 0; i < table.Capacity; i++)
        {
            if (table.At(i, out var entry))
            {
                var at = place is null ? Key.PartitionOf(entry.Hash, partitions) : place(entry.Key, entry.Hash, partitions);
                used[count] = i;
                partitionOf[count++] = at;
                starts[at + 1]++;
            }
        }

        for (var i = 0; i < partitions; i++)
            starts[i + 1] += starts[i];

        var next = starts.AsSpan(0, partitions).ToArray();
        for (var i = 0; i < count; i++)
            slots[next[partitionOf[i]]++] = used[i];

        var partition = 0;
        var writer = new PairWriter(block => output.Append(first + partition, block));
        for (; partition < partitions; partition++)
        {
            for (var i = starts[partition]; i < starts[partition + 1]; i++)
            {
                table.PrefetchAhead(slots, i);
                table.At(slots[i], out var entry);
                writer.Write(entry.Key, entry.Value);
            }

            writer.Flush();
        }

        ArrayPool<int>.Shared.Return(scratch);
    }
}
