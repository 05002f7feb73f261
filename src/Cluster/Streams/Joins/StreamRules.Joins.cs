namespace Cluster.Streams.Protocol;

internal partial class StreamRules
{
    /// <summary>Whether an interval join stores that an event of an earlier epoch has found a match.</summary>
    public virtual bool StoresMatches => true;

    /// <summary>Whether events wait until the tables that they are joined with have been read.</summary>
    public virtual bool LoadsTablesFirst => true;

    /// <summary>Whether a join has all events of a time. An event exactly at the watermark is still on time.</summary>
    public virtual bool JoinHasPassed(long watermark, long time) => time < watermark;
}
