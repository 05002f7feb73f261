using System.Text;
using System.Text.Json;

namespace Cluster.Data.Pipelines;

/// <summary>The table that a pipeline writes.</summary>
internal sealed record TableTarget(string Name, TableWriteMode Mode, IReadOnlyList<string> PartitionBy)
{
    public const string Operator = "writeTable";

    public static TableTarget? Of(PipelinePlan plan) =>
        plan.Root.Operator == Operator ? JsonSerializer.Deserialize<TableTarget>(plan.Root.Settings!) : null;

    public string Write() => JsonSerializer.Serialize(this);
}

/// <summary>
/// <see cref="Dataset{T}.WriteTableAsync"/>. Each task writes its own items to data files. Only the descriptions of the files are shuffled,
/// and they are this node's items.
/// </summary>
internal sealed class TableWriteNode<T>(NodeParts parts) : GatheringNode<string>(parts)
{
    /// <summary>One reduce task takes all descriptions, so it never mixes the files of two attempts at the same task.</summary>
    public override bool IsWhole => true;

    public override void Feed(Flow flow, MapOutput output) => flow.Connect(Input<T>(), flow.WriteTable<T>(output));

    public override PairReceiver Drain(Flow flow, Receiver<string> next) => new Listing(next);

    private sealed class Listing(Receiver<string> next) : PairReceiver
    {
        public override void Take(ReadOnlySpan<byte> key, long value) => next.Take(Encoding.UTF8.GetString(key));

        public override void Complete() => next.Complete();
    }
}
