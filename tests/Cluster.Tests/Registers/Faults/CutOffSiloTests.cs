using Cluster.Messaging.Hosting;
using Cluster.Registers;
using Cluster.Registers.Calling;
using Cluster.Registers.Protocol;

namespace Cluster.Tests.Registers;

/// <summary>Tests a client that reaches two silos, only one of which has a quorum.</summary>
public sealed class CutOffSiloTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly Silo _cut = new("cut") { IsCutOff = true };
    private readonly Silo _other = new("other");
    private readonly RegisterClient _client;

    /// <summary>Only one route leads to the silo with a quorum, and it is not the register's default route.</summary>
    public CutOffSiloTests() => _client = new RegisterClient(
        way => way == (Op(RegisterOpKind.Read, default).Shard + 3) % 8 ? _other : _cut,
        TimeProvider.System,
        new RegistersClientOptions { Timeout = Timeout },
        local: null);

    [Fact]
    public async Task Read_AtASiloThatIsCutOff_IsAnsweredByAnother() =>
        Assert.Equal(RegisterReplyKind.Done, await RunAsync(RegisterOpKind.Read));

    [Fact]
    public async Task Write_AtASiloThatIsCutOff_EndsUnknownWithoutBeingRepeated_AndTheNextGoesToAnother()
    {
        Assert.Equal(RegisterReplyKind.Unknown, await RunAsync(RegisterOpKind.Write));
        Assert.Equal((1, 0), (_cut.Operations, _other.Operations));

        Assert.Equal(RegisterReplyKind.Done, await RunAsync(RegisterOpKind.Write));
    }

    // The write races with the replies of the other routes, so one client would rarely show a fault.
    [Fact]
    public Task Write_WhileAllSilosAreCutOff_WaitsForTheHeal() =>
        Task.WhenAll(Enumerable.Range(0, 2000).Select(_ => Task.Run(() => new CutOffSiloTests().WriteAndHealAsync())));

    private async Task WriteAndHealAsync()
    {
        _other.IsCutOff = true;
        var writing = RunAsync(RegisterOpKind.Write);
        await Eventually.TrueAsync(() => _cut.Questions > 5 || writing.IsCompleted, "the client asks for the outcome again and again");

        _cut.IsCutOff = false;

        Assert.Equal(RegisterReplyKind.Done, await writing);
    }

    private static RegisterOp Op(RegisterOpKind kind, RegisterOpId id) => new() { Id = id, Name = "cut", Kind = kind, Timeout = Timeout };

    private async Task<RegisterReplyKind> RunAsync(RegisterOpKind kind) =>
        (await _client.ExecuteAsync(Op(kind, _client.NextId()), TestContext.Current.CancellationToken)).Kind;

    private sealed class Silo(string name) : IRegisterGateway
    {
        private int _operations;
        private int _questions;

        public bool IsCutOff { get; set; }

        public int Operations => _operations;

        public int Questions => _questions;

        public Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops)
        {
            Interlocked.Add(ref _operations, ops.Length);
            return Task.FromResult(Reply(ops.Length, IsCutOff));
        }

        public async Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] ops)
        {
            Interlocked.Increment(ref _questions);
            await Task.Yield();
            return Reply(ops.Length, IsCutOff);
        }

        public Task<LinkOffer?> OfferLinkAsync() => Task.FromResult<LinkOffer?>(null);

        public Task<LinkOffer?> FindLinkAsync(string name) => OfferLinkAsync();

        public Task<RegisterBatchReply> CollectFromAsync(string name, RegisterOpKey[] ops) => CollectAsync(ops);

        private RegisterBatchReply Reply(int count, bool isCutOff) => new(
            name,
            [.. Enumerable.Repeat(new RegisterReply(isCutOff ? RegisterReplyKind.Pending : RegisterReplyKind.Done), count)],
            [],
            isCutOff);
    }
}
