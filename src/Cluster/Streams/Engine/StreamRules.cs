namespace Cluster.Streams.Protocol;

/// <summary>The rules that make streams exactly once. Tests break them one by one, to see that the simulation finds it.</summary>
internal partial class StreamRules
{
    public static StreamRules Standard { get; } = new();

    /// <summary>Whether what a silo has sent of the next epoch waits until the others have ended this one.</summary>
    public virtual bool Aligns => true;

    /// <summary>Whether messages and reports of earlier runs are refused.</summary>
    public virtual bool ChecksRuns => true;

    /// <summary>Whether results wait until their epoch is committed.</summary>
    public virtual bool CommitsFirst => true;

    /// <summary>Whether a driver that takes over publishes the last epoch once more.</summary>
    public virtual bool PublishesAnew => true;

    /// <summary>Whether views hide what is not committed.</summary>
    public virtual bool ViewsCommitted => true;
}
