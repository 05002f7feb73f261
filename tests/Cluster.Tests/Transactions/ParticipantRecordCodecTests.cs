using Cluster.Silo.Transactions.Durability;
using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions.Protocol;

namespace Cluster.Tests.Transactions;

public sealed class ParticipantRecordCodecTests
{
    private static readonly TransactionId Transaction = new(638_000_000_000_000_000, 77, 5, 2);

    private static readonly SessionId Session = new(3, 41);

    private static readonly ParticipantSession[] Writers = [new("account/a", Session), new("account/b", new SessionId(1, 2))];

    private static readonly ParticipantRecord Full = new()
    {
        Stamp = new RecordStamp(3, 99, 12),
        Items = default(ArrayMap<string, CommittedItem>).With("x", new CommittedItem([1, 2], new SessionId(2, 7)))
            .With("empty", new CommittedItem([], Session)).With("none", new CommittedItem(null, Session)),
        Prepared = default(ArrayMap<SessionId, PreparedTransaction>).With(
            Session,
            new PreparedTransaction(
                Transaction, Session, DecisionRule.ByRegister, Writers, default(ArrayMap<string, byte[]?>).With("x", [9]).With("y", null),
                HasAllWriters: false, Dependencies: [new SessionId(3, 39)])),
        Committed = default(ArrayMap<SessionId, CommittedTransaction>).With(
            new SessionId(3, 40), new CommittedTransaction(Transaction, new SessionId(3, 40), Writers, IsAcknowledged: true)),
        ForgottenThrough = new SessionId(2, 1),
    };

    [Fact]
    public void Decode_OfWhatWasEncoded_GivesTheRecord()
    {
        var decoded = ParticipantRecordCodec.Decode(ParticipantRecordCodec.Encode(Full));

        Assert.Equal((Full.Stamp, Full.ForgottenThrough), (decoded.Stamp, decoded.ForgottenThrough));
        Assert.Equal(["empty", "none", "x"], decoded.Items.Keys.Order(StringComparer.Ordinal));
        Assert.All(Full.Items, item => Assert.Equal(item.Value.Version, decoded.Items[item.Key].Version));
        Assert.All(Full.Items, item => Assert.Equal(item.Value.Value, decoded.Items[item.Key].Value));
        var (expected, promise) = (Full.Prepared[Session], decoded.Prepared[Session]);
        Assert.Equal(
            (expected.Transaction, expected.Session, expected.Rule, expected.HasAllWriters),
            (promise.Transaction, promise.Session, promise.Rule, promise.HasAllWriters));
        Assert.Equal(expected.Writers, promise.Writers);
        Assert.Equal(expected.Dependencies, promise.Dependencies);
        Assert.Equal(expected.Writes, promise.Writes);
        Assert.Equal(Writers, decoded.Committed[new SessionId(3, 40)].Writers);
        Assert.True(decoded.Committed[new SessionId(3, 40)].IsAcknowledged);
        Assert.Equal(Full.Stamp, ParticipantRecordCodec.DecodeStamp(ParticipantRecordCodec.Encode(Full)));
    }

    [Fact]
    public void HasPromises_IsReadFromTheFirstBytes()
    {
        Assert.True(ParticipantRecordCodec.HasPromises(ParticipantRecordCodec.Encode(Full)));
        Assert.False(ParticipantRecordCodec.HasPromises(ParticipantRecordCodec.Encode(Full.Abort(Session))));
        Assert.False(ParticipantRecordCodec.HasPromises([]));
    }

    [Fact]
    public void Decode_OfTheLayoutBefore_KnowsNothingOfCoordinators()
    {
        // One prepare and one commit in the old layout, which did not record whether the coordinator knows of a commit.
        byte[] bytes =
        [
            1, 1, .. BitConverter.GetBytes(3L), .. BitConverter.GetBytes(99L), .. BitConverter.GetBytes(12L), 0, 0, 0,
            1, .. BitConverter.GetBytes(7L), .. BitConverter.GetBytes(8L), 5, 2, 3, 41, 0, 1, 1, (byte)'a', 3, 41, 1, 1, (byte)'x', 2, 9,
            1, .. BitConverter.GetBytes(7L), .. BitConverter.GetBytes(8L), 4, 1, 3, 40, 1, 1, (byte)'a', 3, 40,
        ];

        var decoded = ParticipantRecordCodec.Decode(bytes);

        Assert.True(ParticipantRecordCodec.HasPromises(bytes));
        Assert.True(decoded.Prepared[Session] is { HasAllWriters: true, Dependencies.Count: 0 });
        Assert.Equal([9], decoded.Prepared[Session].Writes["x"]);
        Assert.False(decoded.Committed[new SessionId(3, 40)].IsAcknowledged);
    }

    [Fact]
    public void OwnerOf_ReadsTheWriterFromTheFirstBytes()
    {
        Assert.Equal(99, ParticipantRecordCodec.OwnerOf(ParticipantRecordCodec.Encode(Full)));
        Assert.Equal(0, ParticipantRecordCodec.OwnerOf([]));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Record_WithALoanOrItsPromise_IsReadUnderBothLayoutNumbers(byte layout)
    {
        var promised = Full.Prepare(Full.Prepared[Session] with { Writes = default(ArrayMap<string, byte[]?>).With("x", Loan.Mark) });
        var lent = promised.Commit(promised.Prepared[Session], remembers: true, isAcknowledged: true);

        Assert.True(ParticipantRecordCodec.HasPromises([layout, .. ParticipantRecordCodec.Encode(promised)[1..]]));
        var decoded = ParticipantRecordCodec.Decode([layout, .. ParticipantRecordCodec.Encode(lent)[1..]]);
        Assert.True(Loan.IsMark(decoded.Items["x"].Value));
        Assert.True(decoded.Committed[Session].IsAcknowledged);
    }

    [Fact]
    public void BorrowedItems_KeepTheirStoredForm()
    {
        byte[] stored = [2, 1, (byte)'a', 1, (byte)'x', 3, 7, 8, 1, (byte)'b', 1, (byte)'y', 0];
        var borrowed = new Dictionary<DeclaredItem, byte[]?> { [new("a", "x")] = [7, 8], [new("b", "y")] = null };

        Assert.Equal(stored, BorrowedItemsCodec.Encode(borrowed));
        Assert.Equal(borrowed, BorrowedItemsCodec.Decode(stored));
        Assert.Equal([0xFF, 0x6C, 0x65, 0x6E, 0x74], Loan.Mark);
    }

    [Fact]
    public void Decode_OfAnotherLayout_SaysSo() => Assert.Throws<FormatException>(() => ParticipantRecordCodec.Decode([9, 0, 0]));
}
