namespace Cluster.Tests.Locks.Shards;

/// <summary>The model's view of a claim.</summary>
internal sealed class ModelClaim(int client, long id, int name, bool isExclusive)
{
    public int Client => client;

    public long Id => id;

    public int Name => name;

    public bool IsExclusive => isExclusive;

    /// <summary>The claim's queue position.</summary>
    public long Rank { get; set; }

    /// <summary>The queue position last reported to the client, or 0 for none.</summary>
    public long ConfirmedRank { get; set; }

    public bool Holds { get; set; }

    /// <summary>Whether the client has received the grant.</summary>
    public bool IsKnown { get; set; }
}
