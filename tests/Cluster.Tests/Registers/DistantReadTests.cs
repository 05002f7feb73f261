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
        await Task.Delay(TimeSpan.FromMilliseconds(50), Token);

        await ReadAsync(reads, "faded");
        await ReadAsync(reads, "faded");

        Assert.Equal(3, _votes.Count);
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
        var call = CallFor(name);
        var reply = reads.ReplyTo(call);
        await Task.WhenAll(_votes);
        await Task.WhenAny(reply, Task.Delay(TimeSpan.FromMilliseconds(50), Token));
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
