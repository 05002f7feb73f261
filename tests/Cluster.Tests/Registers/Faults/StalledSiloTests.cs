using System.Collections.Concurrent;
using System.Text;
using Cluster.Messaging.Hosting;
using Cluster.Registers;
using Cluster.Registers.Calling;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Protocol;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Registers;

/// <summary>Tests operations sent to a silo that stops responding for a while.</summary>
[Collection(SharedRegisters.Name)]
public sealed class StalledSiloTests(RegisterCluster cluster)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly RegisterReply Written = new(RegisterReplyKind.Done, Replica: "stalled");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Write_ToASiloThatStallsForSeconds_IsAnsweredWhenTheSiloGoesOn()
    {
        var reply = await WriteAsync(stall: TimeSpan.FromSeconds(3), known: Written);

        Assert.Equal(Written, reply);
    }

    /// <summary>
    /// Messages are not ordered. After a stall, outcome queries can overtake the operation, and a CPU-starved silo may answer many of them
    /// before it starts the operation.
    /// </summary>
    [LongFact]
    public async Task Write_OvertakenByTheQuestionWhatBecameOfIt_IsAskedAboutAgain()
    {
        var reply = await WriteAsync(stall: TimeSpan.FromSeconds(1.5), known: Written, questionsBefore: 8);

        Assert.Equal(Written, reply);
    }

    [LongFact]
    public async Task Write_ToASiloThatNeverGotIt_EndsUnknown_AndIsNotRepeated()
    {
        var reply = await WriteAsync(stall: TimeSpan.FromSeconds(1.5), known: RegisterReply.NotKnown);

        Assert.Equal(RegisterReplyKind.Unknown, reply.Kind);
    }

    [LongFact]
    public async Task Write_ToASiloThatStallsForEver_EndsUnknownAtItsTimeout()
    {
        var reply = await WriteAsync(stall: TimeSpan.FromHours(1), known: Written);

        Assert.Equal(RegisterReplyKind.Unknown, reply.Kind);
    }

    [LongFact]
    public async Task Operation_AskedForAgainWhileItsAnswerIsRead_StillEnds()
    {
        var route = new ForgetfulRoute();
        var call = new RegisterCall(
            new RegisterOp
            {
                Id = new RegisterOpId(Guid.NewGuid(), 1),
                Name = "asked again",
                Kind = RegisterOpKind.Write,
                Timeout = Timeout,
            },
            Timeout);

        route.Sender.Collect([call]);

        Assert.Equal(Written, await call.Reply.WaitAsync(TimeSpan.FromMinutes(1), Token));
    }

    [LongFact]
    public void AdaptiveTimeout_WithASiloThatIsSilentForLong_GrowsAndLeavesTimeForAnotherQuestion()
    {
        var (second, adaptive) = (TimeSpan.FromSeconds(1), new AdaptiveTimeout(TimeSpan.FromSeconds(1)));
        var waits = Enumerable.Range(0, 5).Select(_ =>
        {
            var wait = adaptive.Within(left: 60 * second);
            adaptive.RecordTimeout();
            return wait / second;
        }).ToList();

        Assert.Equal([1, 2, 4, 8, 8], waits);
        Assert.Equal([4, 1, 1, 1], new[] { 5, 2, 1, 0 }.Select(left => adaptive.Within(left * second) / second));
        adaptive.RecordResponse();
        Assert.Equal(second, adaptive.Within(60 * second));
    }

    [LongTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Operation_WhoseRefusalComesTooLate_EndsWithTheReasonThatTheSiloGave(bool isRead)
    {
        var time = new FakeTimeProvider();
        var silo = new ObstructedSilo(time);
        var client = new RegisterClient(_ => silo, time, new RegistersClientOptions { Timeout = Timeout }, local: null);

        var reply = await client.ExecuteAsync(
            new RegisterOp
            {
                Id = client.NextId(),
                Name = "stalled",
                Kind = isRead ? RegisterOpKind.Read : RegisterOpKind.Write,
                Timeout = Timeout,
            },
            Token);

        Assert.Equal(
            (isRead ? RegisterReplyKind.NoQuorum : RegisterReplyKind.NoQuorumUnknown, ObstructedSilo.Reason), (reply.Kind, reply.Reason));
    }

    [LongTheory]
    [InlineData(true, null)]
    [InlineData(true, "a value")]
    [InlineData(false, "a value")]
    public async Task Operation_IsRemembered_WithItsWholeReply_ForLongerThanAnybodyAsksForIt(bool isDone, string? value)
    {
        var time = new FakeTimeProvider();
        var (table, timeout) = (new OpTable(time), TimeSpan.FromSeconds(40));
        var op = new RegisterOp
        {
            Id = new RegisterOpId(Guid.NewGuid(), 1),
            Name = "remembered",
            Kind = RegisterOpKind.Write,
            Timeout = timeout,
        };
        var reply = new RegisterReply(
            isDone ? RegisterReplyKind.Done : RegisterReplyKind.Mismatch, new Carstamp(3, 4, 5).ToVersion(),
            value is null ? null : Encoding.UTF8.GetBytes(value), "silo-2", TimeSpan.Zero, VersionsBehind: 0);
        Answer(op);

        void Answer(RegisterOp answered)
        {
            table.Add([answered], [Task.FromResult(reply)], _ => true);
            table.Compact([answered], [reply]);
        }

        void Pass(TimeSpan duration)
        {
            for (var passed = TimeSpan.Zero; passed < duration; passed += TimeSpan.FromSeconds(1))
            {
                time.Advance(TimeSpan.FromSeconds(1));
                table.Age();
                Answer(op with { Id = new RegisterOpId(Guid.NewGuid(), 1) });
            }
        }

        Pass(timeout);
        Assert.Equal(reply, await table.Find(op.Id)!);
        Pass(timeout);
        Assert.Null(table.Find(op.Id));
    }

    /// <summary>The client sent the operation by another route, and queries that next. "Unknown" would end the operation.</summary>
    [LongFact]
    public async Task CollectAsync_OfAnOperationNeverReceived_SaysSo_WhateverSiloIsItsHome()
    {
        var keys = Enumerable.Range(0, 30)
            .Select(number => new RegisterOpKey(new RegisterOpId(Guid.NewGuid(), number), $"stalled/{number}", RegisterDurability.Durable))
            .ToList();

        while (keys.Count > 0)
        {
            var reply = await Gateway.CollectAsync([.. keys]);
            Assert.All(
                reply.Replies, answer => Assert.Contains(answer.Kind, new[] { RegisterReplyKind.NotKnown, RegisterReplyKind.Pending }));
            keys = [.. keys.Where((_, index) => reply.Replies[index].Kind == RegisterReplyKind.Pending)];
        }
    }

    private IRegisterGateway Gateway => cluster.Client.Grains.GetGrain<IRegisterGateway>(0);

    /// <summary>Writes through a silo that executes the write but does not respond until the stall ends.</summary>
    private static async Task<RegisterReply> WriteAsync(TimeSpan stall, RegisterReply known, int questionsBefore = 0)
    {
        var time = new FakeTimeProvider();
        var over = Task.Delay(stall, time, Token);
        var sent = new ConcurrentBag<RegisterOpId>();
        var client = new RegisterClient(
            way => new Silo(way, over, sent, known, questionsBefore), time, new RegistersClientOptions { Timeout = Timeout }, local: null);
        var writing = client.ExecuteAsync(
            new RegisterOp { Id = client.NextId(), Name = "stalled", Kind = RegisterOpKind.Write, Value = [1], Timeout = Timeout }, Token);

        while (!writing.IsCompleted)
        {
            time.Advance(TimeSpan.FromMilliseconds(10));
            await Task.Delay(1, Token);
        }

        Assert.Single(sent);
        return await writing;
    }

    /// <summary>A route whose silo does not know the operation at the first query, and is queried again immediately.</summary>
    private sealed class ForgetfulRoute : IRegisterRoute
    {
        private int _questions;

        public ForgetfulRoute() => Sender = new RegisterSender(this);

        public RegisterSender Sender { get; }

        public object? Destination => null;

        public TimeSpan Now => TimeSpan.Zero;

        public Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops, TimeSpan left) => throw new NotSupportedException();

        public Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] ops, TimeSpan left) =>
            Task.FromResult(new RegisterBatchReply("forgetful", [_questions++ == 0 ? RegisterReply.NotKnown : Written], []));

        public void OnResponse(IReadOnlyList<RegisterOp> ops, RegisterBatchReply reply)
        {
        }

        public void OnNoResponse(RegisterCall call, Exception failure) => throw new InvalidOperationException("It was answered.", failure);

        public void OnUnknownOperation(RegisterCall call) => Sender.Collect([call]);
    }

    /// <summary>Reports why it cannot serve, takes a second for each reply, and never completes the operation.</summary>
    private sealed class ObstructedSilo(FakeTimeProvider time) : IRegisterGateway
    {
        public const string Reason = "Start silo-1.";

        public Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops) => CollectAsync([]);

        public Task<LinkOffer?> OfferLinkAsync() => Task.FromResult<LinkOffer?>(null);

        public Task<LinkOffer?> FindLinkAsync(string name) => OfferLinkAsync();

        public Task<RegisterBatchReply> CollectFromAsync(string name, RegisterOpKey[] ops) => CollectAsync(ops);

        public Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] ops)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return Task.FromResult(new RegisterBatchReply("obstructed", [RegisterReply.Pending with { Reason = Reason }], []));
        }
    }

    /// <summary>The first silo to receive an operation stalls. The others have no record of the operation.</summary>
    private sealed class Silo(int way, Task over, ConcurrentBag<RegisterOpId> sent, RegisterReply known, int questionsBefore)
        : IRegisterGateway
    {
        private bool _isStalled;
        private int _questions;

        public async Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops)
        {
            _isStalled = true;
            foreach (var op in ops)
                sent.Add(op.Id);
            await over;
            return Reply(ops.Length, known);
        }

        public Task<LinkOffer?> OfferLinkAsync() => Task.FromResult<LinkOffer?>(null);

        public Task<LinkOffer?> FindLinkAsync(string name) => OfferLinkAsync();

        public Task<RegisterBatchReply> CollectFromAsync(string name, RegisterOpKey[] ops) => CollectAsync(ops);

        public async Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] ops)
        {
            if (!_isStalled)
                return Reply(ops.Length, RegisterReply.NotKnown);
            await over;
            return Reply(ops.Length, _questions++ < questionsBefore ? RegisterReply.NotKnown : known);
        }

        private RegisterBatchReply Reply(int count, RegisterReply reply) => new($"silo {way}", [.. Enumerable.Repeat(reply, count)], []);
    }
}
