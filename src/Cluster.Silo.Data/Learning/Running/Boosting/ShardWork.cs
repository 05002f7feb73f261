using System.Collections.Concurrent;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>A table divided into shards with equal row counts.</summary>
internal sealed record ShardedTable(TableView View, BoostingPlan Plan, int Shards, long Size) : IKept
{
    public BoostingShard Load(int shard, TrainingMemory memory, CancellationToken cancellationToken)
    {
        long rows = Plan.Rows + Plan.Validation.Length, first = rows * shard / Shards, end = rows * (shard + 1) / Shards;
        return new BoostingShard(Plan, (int)(end - first), View.PartsOf(first, end - 1, memory.Rows(View)).Select(part =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            var block = memory.Features(View, part);
            var (from, to) = ((int)Math.Max(first - block.FirstRow, 0), (int)Math.Min(end - block.FirstRow, block.Rows));
            return to - from == block.Rows
                ? block
                : new FeatureBlock(block.FirstRow + from, [.. block.Columns.Select(column => column[from..to])], block.Target[from..to])
                {
                    Weights = block.Weights?[from..to],
                };
        }));
    }
}

/// <summary>One gradient boosting request. Its units are shards.</summary>
internal sealed record ShardWork(ShardedTable Table, ShardOrder Order) : Work
{
    public override long Size => Table.Size;

    public override bool IsRelayed => true;

    public override Partial Compute(int unit, TrainingMemory memory, CancellationToken cancellationToken)
    {
        // Not in the block cache: an evicted shard would apply all trees again in each round.
        var shards = (ConcurrentDictionary<int, BoostingShard>)memory.Local(typeof(ConcurrentDictionary<int, BoostingShard>));
        return shards.GetOrAdd(unit, _ => Table.Load(unit, memory, cancellationToken)).Answer(Order, cancellationToken);
    }
}
