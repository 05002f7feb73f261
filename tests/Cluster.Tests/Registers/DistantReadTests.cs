using Cluster.Registers;
using Cluster.Registers.Calling;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Registers;

/// <summary>A client whose reads are slow asks the replicas itself. Here the register's home answers only when a test says so.</summary>
[Collection(SharedRegisters.Name)]
public sealed class DistantReadTests(RegisterCluster cluster)
{
    private readonly FakeTimeProvider _time = new();
    private readonly List<Task<RegisterReply>> _votes = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Read_OfADistantClient_GetsEachNewValueFromTheReplicas()
    {
        var (reads, register) = (await AfterReadsAsync(TimeSpan.FromMilliseconds(40)), cluster.Client.Registers.Get<int>("distant"));
        for (var value = 1; value <= 3; value++)
        {
            var written = await register.WriteAsync(value, cancellationToken: Token);

            var read = await Eventually.GivesAsync(() => ReadAsync(reads, "distant"), reply => reply.Kind == RegisterReplyKind.Done);

            Assert.Equal((written.Version, value), (read.Version, cluster.Client.Registers.Value<int>(read.Value)));
        }
    }

    [Fact]
    public async Task Read_OfAnExpiredValue_IsLeftToItsHome()
    {
        var reads = await AfterReadsAsync(TimeSpan.FromMilliseconds(40));
        await cluster.Client.Registers.Get<int>("faded").WriteAsync(1, timeToLive: TimeSpan.FromMilliseconds(1), cancellationToken: Token);
        var expiredAt = TimeProvider.System.GetUtcNow().AddMilliseconds(2);
        await Eventually.TrueAsync(() => TimeProvider.System.GetUtcNow() > expiredAt, "the value has expired");

        // The first read learns the quorum from one replica, and a later one asks that quorum.
        await Eventually.TrueAsync(
            async () =>
            {
                _votes.Clear();
                await ReadAsync(reads, "faded");
                return _votes.Count == 2;
            },
            () => "a read asks two replicas");

        Assert.All(await Task.WhenAll(_votes), vote => Assert.Null(vote.Value));
    }

    [Fact]
    public async Task Read_OfANearClient_AsksNoReplica()
    {
        await ReadAsync(await AfterReadsAsync(TimeSpan.FromMilliseconds(1)), "near");

        Assert.Empty(_votes);
    }

    private RegisterCall CallFor(string name) =>
        new(cluster.Client.Registers.ReadOp(name, RegisterDurability.Durable, level: null), TimeSpan.MaxValue);

    private async Task<DistantReads> AfterReadsAsync(TimeSpan each)
    {
        var reads = new DistantReads(Ask, _time);
        var calls = Enumerable.Range(0, DistantReads.Samples).Select(_ => CallFor("sample")).ToList();
        var replies = calls.ConvertAll(reads.ReplyTo);
        _time.Advance(each);
        calls.ForEach(call => call.End(new RegisterReply(RegisterReplyKind.Done)));
        await Task.WhenAll(replies);
        return reads;
    }

    /// <summary>Returns the result of the votes, or the home's refusal if they have none.</summary>
    private async Task<RegisterReply> ReadAsync(DistantReads reads, string name)
    {
        var (call, earlier) = (CallFor(name), _votes.Count);
        var reply = reads.ReplyTo(call);
        if (ReplicaVote.FindAgreed(await Task.WhenAll(_votes.Skip(earlier))) is not null)
            await reply.WaitAsync(Token);
        call.End(RegisterReply.NoQuorum);
        return await reply;
    }

    private Task<RegisterReply> Ask(string? name, RegisterOp op)
    {
        var silo = cluster.Silos.First(one => name is null || one.Services.GetRequiredService<ReplicaHosts>().Local == name);
        _votes.Add(silo.Services.GetRequiredService<ReplicaVoter>().VoteAsync(op));
        return _votes[^1];
    }
}
