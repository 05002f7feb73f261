using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions;
using Cluster.Transactions.Protocol;

namespace Cluster.Tests.Transactions;

/// <summary>Tests how an in-doubt participant is resolved early when its coordinator is gone.</summary>
public sealed class InDoubtTests : IParticipantWatch
{
    private static readonly TransactionId Id = new(1, 2, 3, 1);

    private readonly List<TransactionEventKind> _seen = [];
    private readonly TransactionParticipant _participant;

    public InDoubtTests() =>
        _participant = new TransactionParticipant(
            "a", ParticipantRecord.Empty.TakeOver(1), new ParticipantSettings(), TimeSpan.Zero, watch: this);

    void IParticipantWatch.Record(
        TransactionId transaction, TransactionEventKind kind, string? item, IReadOnlyList<TransactionId>? waitsFor, AbortCause? cause) =>
        _seen.Add(kind);

    [Fact]
    public void Hasten_OfAPromise_AsksTheOthers_AndTheirAnswerDecides()
    {
        var other = Prepare();
        Assert.Equal((1, 0), (_participant.OpenPromises, _participant.PromisesInDoubt));
        Assert.Equal(Id, _participant.FindPromise(Id.Name));

        _participant.ResolveNow(Id, TimeSpan.Zero);
        var asked = Assert.Single(_participant.TakeEffects().OfType<AskEffect>());
        Assert.Equal(1, _participant.PromisesInDoubt);
        _participant.ReceiveReply(new InquiryReply(Id, "b", other, InquiryResult.Refused), TimeSpan.Zero);

        Assert.Equal("b", asked.Participant);
        Assert.Equal((0, 0), (_participant.OpenPromises, _participant.PromisesInDoubt));
        Assert.Equal(
            [TransactionEventKind.Begun, TransactionEventKind.Prepared, TransactionEventKind.InDoubt, TransactionEventKind.Aborted], _seen);
    }

    [Fact]
    public void Hasten_OfAnotherTransaction_DoesNothing()
    {
        Prepare();
        Assert.Null(_participant.FindPromise("other"));

        _participant.ResolveNow(Id with { Number = 4 }, TimeSpan.Zero);

        Assert.Empty(_participant.TakeEffects().OfType<AskEffect>());
        Assert.Equal(0, _participant.PromisesInDoubt);
    }

    [Fact]
    public void Refresh_WithoutPromises_RewritesTheRecord_ForAReplicaThatWasAway()
    {
        _participant.Refresh(TimeSpan.Zero);

        var sync = Assert.Single(_participant.TakeEffects().OfType<SyncEffect>());
        Assert.Equal(new RecordStamp(1, 1, 1), sync.Record.Stamp);
        _participant.Synced(sync.Attempt, sync.Record.Stamp, TimeSpan.Zero);
        Assert.True(_participant.IsSettled);
    }

    [Fact]
    public void Refresh_WithAPromise_LeavesItToWhoeverDecides()
    {
        Prepare();
        _participant.Refresh(TimeSpan.Zero);

        Assert.Empty(_participant.TakeEffects());
    }

    [Fact]
    public void TickAt_OfAPromiseWhoseWriteGetsNoAnswer_IsWhenItIsWrittenAgain()
    {
        // TickAt must not return the overdue time for querying other participants. The timer loop would spin and starve other ticks.
        PrepareWithoutAnswer();
        for (var now = TimeSpan.FromSeconds(5); now < TimeSpan.FromSeconds(8); now = _participant.TickAt!.Value)
        {
            _participant.Tick(now);
            Assert.Single(_participant.TakeEffects().OfType<SyncEffect>());
            Assert.Equal(now + new ParticipantSettings().SyncTimeout, _participant.TickAt);
        }

        Assert.Equal(0, _participant.PromisesInDoubt);
    }

    [Theory]
    [InlineData(null, 2, true)]
    [InlineData(8, 2, false)]
    [InlineData(8, 8, true)]
    public void Inquiry_ThatOvertakesThePrepare_SparesATransactionThatIsNotRetried_UntilItsLockTimesOut(
        int? lockSeconds, int seconds, bool isRefused)
    {
        var origin = new TransactionOrigin(Id, "route", "client", null) { LockTimeout = lockSeconds * TimeSpan.FromSeconds(1) };
        _participant.Receive(this, new OperationRequest(Id, null, 1, "x", Access.Write, [1]) { Origin = origin }, TimeSpan.Zero);
        var session = Assert.Single(_participant.TakeEffects().OfType<ReplyEffect>()).Reply.Session!.Value;

        _participant.Receive(this, new InquiryRequest(Id, session), TimeSpan.FromSeconds(seconds));

        var answers = _participant.TakeEffects().OfType<ReplyEffect>().Select(effect => effect.Reply).OfType<InquiryReply>();
        Assert.Equal(isRefused ? [InquiryResult.Refused] : [], answers.Select(answer => answer.Result));
        Assert.Equal(!isRefused, _participant.IsActive(Id));
    }

    [Theory]
    [InlineData(null, 2, true)]
    [InlineData(8, 7, false)]
    [InlineData(8, 9, true)]
    public void Promise_ThatARegisterDecides_SparesATransactionThatIsNotRetried_UntilItsLockTimesOut(
        int? lockSeconds, int seconds, bool isAborted)
    {
        var origin = new TransactionOrigin(Id, "route", "client", null) { LockTimeout = lockSeconds * TimeSpan.FromSeconds(1) };
        _participant.Receive(this, new OperationRequest(Id, null, 1, "x", Access.Write, [1]) { Origin = origin }, TimeSpan.Zero);
        var session = Assert.Single(_participant.TakeEffects().OfType<ReplyEffect>()).Reply.Session!.Value;
        _participant.Receive(this, new PrepareRequest(Id, session, 1, DecisionRule.ByRegister, [new("a", session)]), TimeSpan.Zero);
        var sync = Assert.Single(_participant.TakeEffects().OfType<SyncEffect>());
        _participant.Synced(sync.Attempt, sync.Record.Stamp, TimeSpan.Zero);

        _participant.Tick(TimeSpan.FromSeconds(seconds));

        Assert.Equal(isAborted, _participant.TakeEffects().OfType<AbortDecisionEffect>().Any());
    }

    private SessionId Prepare()
    {
        var (other, sync) = PrepareWithoutAnswer();
        _participant.Synced(sync.Attempt, sync.Record.Stamp, TimeSpan.Zero);
        _participant.TakeEffects();
        return other;
    }

    private (SessionId Other, SyncEffect Sync) PrepareWithoutAnswer()
    {
        _participant.Receive(this, new OperationRequest(Id, null, 1, "x", Access.Write, [1]), TimeSpan.Zero);
        var session = Assert.IsType<OperationReply>(Assert.Single(_participant.TakeEffects().OfType<ReplyEffect>()).Reply).Session!.Value;
        var other = new SessionId(1, 7);
        _participant.Receive(
            this, new PrepareRequest(Id, session, 1, DecisionRule.ByVotes, [new("a", session), new("b", other)]), TimeSpan.Zero);
        return (other, Assert.Single(_participant.TakeEffects().OfType<SyncEffect>()));
    }
}
