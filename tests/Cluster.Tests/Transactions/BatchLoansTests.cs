using Cluster.Silo.Transactions.Durability;
using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions.Protocol;

namespace Cluster.Tests.Transactions;

public sealed class BatchLoansTests
{
    private static readonly DeclaredItem X = new("p1", "x");
    private static readonly DeclaredItem Y = new("p2", "y");
    private static readonly DeclaredItem Home = new("home", BatchLoans.Item);

    private readonly BorrowingPolicy _policy = new(new BorrowingSettings { Uses = 1, MaxItems = 1, MaxItemBytes = 5 }) { IsAllowed = true };

    [Fact]
    public void HotItems_AreBorrowed_UpToTheLimit()
    {
        var writes = Settle((X, [1]), (Y, [2]));

        Assert.Equal(Loan.Mark, writes[X]);
        Assert.Equal([2], writes[Y]);
        Assert.Equal([1], Assert.Single(BorrowedItemsCodec.Decode(writes[Home])).Value);
    }

    [Fact]
    public void HotItem_ThatIsTooLarge_IsWrittenAtItsParticipant() => Assert.Equal([1, 2, 3], Settle((X, [1, 2, 3]))[X]);

    [Fact]
    public void BorrowedItem_ThatGrowsTooLarge_MakesTheBatchBeginAgain()
    {
        var (loans, values) =
            (new BatchLoans(_policy, new HashSet<DeclaredItem> { X }, DeclaredRules.Standard), new Dictionary<DeclaredItem, byte[]?>());
        Assert.True(loans.TryFill(BorrowedItemsCodec.Encode(new() { [X] = [1] }), values));

        Assert.False(loans.TrySettle(Home, values, new() { [X] = [1, 2, 3] }));
    }

    [Fact]
    public void Policy_WhenBorrowingIsNotAllowed_ReturnsAllButWhatWasRefused()
    {
        _policy.Use([X, Y]);
        _policy.Borrowed = [X, Y];
        Assert.Empty(_policy.TakeDue(TimeSpan.Zero));

        _policy.IsAllowed = false;
        _policy.Refuse(Y);

        Assert.Equal([X], _policy.TakeDue(TimeSpan.Zero));
    }

    [Fact]
    public void Recall_WhenOneParticipantIsLateAndOneNeverAnswers_ReturnsTheLateOnesItem()
    {
        var sequencer = new BatchSequencer(1, Home.Participant, new BatchSequencerSettings());
        var home = new Dictionary<string, byte[]?> { [Home.Item] = BorrowedItemsCodec.Encode(new() { [X] = [1], [Y] = [2] }) };
        byte[]? returned = null;

        sequencer.Recall(startedAt: 0, TimeSpan.Zero);
        for (var now = TimeSpan.Zero; now < TimeSpan.FromSeconds(2); now += TimeSpan.FromMilliseconds(1))
        {
            foreach (var (to, request, _) in sequencer.TakeEffects().OfType<SendEffect>())
            {
                if (to == Y.Participant || (to == X.Participant && now < TimeSpan.FromMilliseconds(100)))
                    continue;
                if (request is OperationRequest read)
                {
                    sequencer.Receive(
                        new OperationReply(read.Transaction, to, new SessionId(1, 1), read.Number, to == X.Participant
                            ? Loan.Mark
                            : home.GetValueOrDefault(read.Item)),
                        now);
                }
                if (request is not PrepareRequest { Values: { } values } prepare)
                    continue;
                if (to == X.Participant)
                    returned = values[X.Item];
                else
                    home = values.ToDictionary();
                sequencer.Receive(new VoteReply(prepare.Transaction, to, prepare.Session, Vote.Yes), now);
            }

            sequencer.Tick(now);
        }

        Assert.Equal([1], returned);
        Assert.Equal([Y], BorrowedItemsCodec.Decode(home[Home.Item]).Keys);
    }

    private Dictionary<DeclaredItem, byte[]?> Settle(params (DeclaredItem Item, byte[]? Value)[] written)
    {
        var loans = new BatchLoans(_policy, new HashSet<DeclaredItem>(), DeclaredRules.Standard);
        var (values, writes) = (written.ToDictionary(write => write.Item, _ => (byte[]?)null), written.ToDictionary());
        _policy.Use(values.Keys);
        foreach (var item in values.Keys)
            loans.Read(item, null, TimeSpan.Zero);
        Assert.True(loans.TryFill(null, values) && loans.TrySettle(Home, values, writes));
        return writes;
    }
}
