namespace Cluster.Registers.Protocol;

/// <summary>Lists registers and reports the status of their replicas.</summary>
[Alias("Cluster.Registers.IRegisterInspector")]
internal interface IRegisterInspector : IGrainWithIntegerKey
{
    /// <summary>Lists the existing registers, ordered by name.</summary>
    [Alias("List"), Idempotent, ResponseTimeout("00:00:10")]
    Task<RegisterStatus[]> ListAsync(string prefix, int limit);

    /// <summary>Lists the next names of a shard's reserved registers, in ordinal order. It may list deleted ones.</summary>
    [Alias("ListReserved"), Idempotent, ResponseTimeout("00:00:10")]
    Task<string[]> ListReservedAsync(int shard, string prefix, string after);

    /// <summary>Returns the registers with this name, one for each type that any replica holds.</summary>
    [Alias("Describe"), Idempotent, ResponseTimeout("00:00:10")]
    Task<RegisterStatus[]> DescribeAsync(string name);

    /// <summary>Forwards a watcher's long poll to a silo, which responds when it has changes or after one second.</summary>
    [Alias("Follow"), ResponseTimeout("00:00:10")]
    Task<PrefixReply> FollowAsync(string silo, PrefixQuestion question);

    /// <summary>Returns the sum of all reachable silos' measurements.</summary>
    [Alias("Statistics"), Idempotent, ResponseTimeout("00:00:10")]
    Task<RegisterStatistics> StatisticsAsync();
}
