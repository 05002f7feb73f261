namespace Cluster.Learning.Training;

/// <summary>
/// Which rows each step of a network takes. A shard is a range of the rows in the order of <see cref="Spread"/> or of the table. Each step
/// takes a share of every shard. Each epoch shuffles a shard within windows, so a table need not fit into memory.
/// </summary>
/// <param name="Rows">How many rows the table has.</param>
/// <param name="Shards">The number of shards.</param>
/// <param name="StepsPerEpoch">The number of steps in one pass over all rows.</param>
/// <param name="RandomState">The seed for shuffling.</param>
internal sealed record Batches(long Rows, int Shards, int StepsPerEpoch, uint RandomState)
{
    public const int WindowRows = 16_384;

    /// <summary>A shard's rows for a step, as index ranges in its shuffled windows.</summary>
    public IEnumerable<(RowWindow Window, int From, int To)> Of(int step, int shard)
    {
        var (epoch, turn) = Math.DivRem(step, StepsPerEpoch);
        var first = Share(Rows, shard, Shards);
        var count = Share(Rows, shard + 1, Shards) - first;
        for (long from = Share(count, turn, StepsPerEpoch), end = Share(count, turn + 1, StepsPerEpoch); from < end;)
        {
            var start = from - from % WindowRows;
            var to = Math.Min(end, start + WindowRows);
            yield return (
                new RowWindow(first + start, (int)Math.Min(WindowRows, count - start), Seed(~epoch, first + start)),
                (int)(from - start),
                (int)(to - start));
            from = to;
        }
    }

    /// <summary>A random order of all rows, which gives each shard a fair sample even of a sorted table.</summary>
    public int[] Spread() => new MersenneTwister(Seed(-1, -1)).Permutation(checked((int)Rows));

    /// <summary>A seed that depends on the random state and two numbers, by SplitMix64's mixing function.</summary>
    public uint Seed(long one, long other) => (uint)Mix(Mix(Mix(RandomState) + (ulong)one) + (ulong)other);

    private static long Share(long total, int part, int parts) => (long)((Int128)total * part / parts);

    private static ulong Mix(ulong bits)
    {
        bits = (bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9;
        bits = (bits ^ (bits >> 27)) * 0x94D049BB133111EB;
        return bits ^ (bits >> 31);
    }
}

/// <summary>Consecutive rows of a table, and the seed that shuffles them in an epoch.</summary>
internal readonly record struct RowWindow(long FirstRow, int Rows, uint Seed);
