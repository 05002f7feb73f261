using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Promises;
using Cluster.Silo.Registers.Protocol;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Answers a client that asks only this silo's replica. See <see cref="ReplicaVote"/>.</summary>
internal sealed class ReplicaVoter(
    ReplicaHosts hosts, ReplicaStorage storage, RegisterConfigurations configurations, ReplicaRanks ranks, RegisterHomes homes,
    TimeProvider time, ILogger<ReplicaVoter> logger)
{
    public async Task<RegisterReply> VoteAsync(RegisterOp op)
    {
        if (!configurations.Serving.IsCompleted || configurations.Latest?.Shards[op.Shard] is not { IsActive: true } configuration)
            return RegisterReply.NoQuorum;

        // A vote of the home would share a message with the read itself, and wait for it.
        var home = homes.All()[op.Shard];
        var members = configuration.Members.Select(member => member.Name).OrderBy(ranks.IsSilent).ThenBy(name => name == home).ToList();
        var vote = new ReplicaVote(configuration.Epoch, [.. members.Take(configuration.Quorum)]);
        var value = members.Contains(hosts.Local) && !hosts.IsCutOff ? await ReadAsync(op, configuration.Epoch) : null;

        // Only the home can settle a promise, or turn an expiry into a deletion.
        var now = time.GetUtcNow();
        if (value is null || RegisterContent.Of(value) is not { Pending: null } content || StoredValue.HasEnded(content.Stored, now))
            return RegisterReply.NoQuorum with { Vote = vote };

        return new RegisterReply(
            RegisterReplyKind.Done, content.Version.ToVersion(), StoredValue.Unwrap(content.Stored, now), hosts.Local, TimeSpan.Zero,
            VersionsBehind: 0, ExpiresAt: StoredValue.EndMilliseconds(content.Stored), Vote: vote);
    }

    private async Task<Versioned?> ReadAsync(RegisterOp op, long epoch)
    {
        var responses = await storage.Replicas.HandleAsync(
            [new(op.Shard, new ReadRequest(epoch, op.Name))], (shard, failure) => logger.Throttled().ReplicaFailed(failure, shard));
        return responses[0]?.Settled;
    }
}
