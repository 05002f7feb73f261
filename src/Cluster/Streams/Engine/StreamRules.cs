namespace Cluster.Streams.Protocol;

/// <summary>The rules for exactly-once processing. Tests disable each in turn to verify that the simulation detects the fault.</summary>
internal partial class StreamRules
{
    public static StreamRules Standard { get; } = new();

    /// <summary>The limit for a full snapshot of a silo's state, in bytes.</summary>
    public long MaxStateBytes { get; init; } = MemoryShares.Current.StreamState;

    /// <summary>Whether a task buffers a silo's messages for the next epoch until all silos have ended the current one.</summary>
    public virtual bool Aligns => true;

    /// <summary>Whether messages and reports of earlier runs are refused.</summary>
    public virtual bool ChecksRuns => true;

    /// <summary>Whether results wait until their epoch is committed.</summary>
    public virtual bool CommitsFirst => true;

    /// <summary>Whether a driver that takes over republishes the last epoch.</summary>
    public virtual bool RepublishesLastEpoch => true;

    /// <summary>Whether views hide uncommitted changes.</summary>
    public virtual bool ViewsCommitted => true;

    /// <summary>Whether a run gives items stamps where they could lose their order.</summary>
    public virtual bool UsesStamps(long run) => true;
}
