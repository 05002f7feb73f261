using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions.Protocol;

namespace Cluster.Tests.Transactions;

public sealed class RepeatedValidationTests
{
    [Fact]
    public void Request_RepeatedDuringOrAfterASlowSync_GetsOnlyYes()
    {
        var (transaction, now) = (new TransactionId(1, 1, 1, 1), TimeSpan.Zero);
        var participant = new TransactionParticipant("p", ParticipantRecord.Empty.TakeOver(1), new ParticipantSettings(), now);
        participant.Receive(this, new OperationRequest(transaction, null, 1, "x", Access.Read, null), now);
        var read = Assert.IsType<ReplyEffect>(Assert.Single(participant.TakeEffects())).Reply;
        var validation = new ValidateRequest(transaction, read.Session!.Value, 1);

        participant.Receive(this, validation, now);
        participant.Receive(this, validation, now);
        var sync = Assert.IsType<SyncEffect>(Assert.Single(participant.TakeEffects()));
        participant.Synced(sync.Attempt, sync.Record.Stamp, now);
        participant.Receive(this, validation, now);

        Assert.Equal([Vote.Yes, Vote.Yes], participant.TakeEffects().OfType<ReplyEffect>().Select(sent => ((VoteReply)sent.Reply).Vote));
    }
}
