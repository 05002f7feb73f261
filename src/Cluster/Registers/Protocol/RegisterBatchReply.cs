namespace Cluster.Registers.Protocol;

/// <summary>A silo's response to a batch of operations.</summary>
/// <param name="Silo">The silo's name.</param>
/// <param name="Replies">One for each operation, in their order.</param>
/// <param name="Homes">The homes of the batch's shards that another silo serves. Sending there directly saves a message.</param>
/// <param name="IsCutOff">Whether the silo is partitioned from a majority of silos. Clients then prefer others.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.RegisterBatchReply")]
internal sealed record RegisterBatchReply(
    [property: Id(0)] string Silo,
    [property: Id(1)] RegisterReply[] Replies,
    [property: Id(2)] KeyValuePair<int, string>[] Homes,
    [property: Id(3)] bool IsCutOff = false);
