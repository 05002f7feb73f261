using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>A proposer's request to a replica.</summary>
internal readonly record struct OutgoingCall(HostedRegister Register, ReplicaCall Call)
{
    public ReplicaShardRequest ToReplica => new(Register.Shard, Call.Request);

    /// <summary>A commit can wait for the next message, because replicas would learn the decision without it.</summary>
    public bool CanWait => Call.Request is CommitRequest;

    /// <summary>The approximate size of the request.</summary>
    public int Bytes => Call.Request switch
    {
        StoreRequest store => store.Value.Value?.Length ?? 0,
        ProposeRequest propose => (propose.Proposal.Result.Value?.Length ?? 0) + (propose.BaseValue?.Value?.Length ?? 0),
        _ => 0,
    };

    /// <summary>Reads must not queue after requests that wait for the disk.</summary>
    public bool IsRead => Call.Request is ReadRequest;
}
