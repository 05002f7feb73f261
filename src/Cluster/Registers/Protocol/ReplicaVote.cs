namespace Cluster.Registers.Protocol;

/// <summary>
/// Marks the reply of a single replica to a client's read. That reply is <see cref="RegisterReplyKind.Done"/> only if the replica knows of
/// no later change, not even a proposed one.
/// </summary>
/// <param name="Epoch">The active configuration under which the replica has answered.</param>
/// <param name="Quorum">Members of it that make a quorum, and that the client should ask next time.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.ReplicaVote")]
internal sealed record ReplicaVote([property: Id(0)] long Epoch, [property: Id(1)] string[] Quorum)
{
    /// <summary>Returns the result of a strong read if a quorum of one configuration has voted for it, and otherwise null.</summary>
    public static RegisterReply? FindAgreed(IEnumerable<RegisterReply> replies) => replies
        .Where(reply => reply is { Kind: RegisterReplyKind.Done, Vote: not null })
        .DistinctBy(reply => reply.Replica, StringComparer.Ordinal)
        .GroupBy(reply => (reply.Vote!.Epoch, reply.Version))
        .FirstOrDefault(same => same.Count() >= same.First().Vote!.Quorum.Length)
        ?.First();
}
