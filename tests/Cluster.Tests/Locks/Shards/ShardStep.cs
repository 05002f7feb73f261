namespace Cluster.Tests.Locks.Shards;

/// <summary>A client action or a shard event. Out-of-range indexes wrap around.</summary>
internal sealed record ShardStep(ShardStepKind Kind, int Which, int Name, bool IsExclusive)
{
    public override string ToString() => Kind switch
    {
        ShardStepKind.Ask => $"client {Which} asks for {(IsExclusive ? "x" : "s")} of {Name}",
        ShardStepKind.Release => $"claim {Which} is released",
        ShardStepKind.Silence or ShardStepKind.Wake => $"{Kind} of client {Which}",
        _ => $"{Kind}",
    };
}
