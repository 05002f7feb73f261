using Cluster.Transactions.Protocol;

namespace Cluster.Transactions.Calling;

/// <summary>The wire format of a participant's response. The properties that are set determine its kind.</summary>
[GenerateSerializer, Immutable, OmitDefaultMemberValues, Alias("Cluster.Transactions.ParticipantAnswer")]
internal sealed record ParticipantAnswer
{
    [Id(0)]
    public required string Participant { get; init; }

    [Id(1)]
    public required TransactionId Transaction { get; init; }

    [Id(2)]
    public SessionId? Session { get; init; }

    [Id(3)]
    public Vote? Vote { get; init; }

    [Id(4)]
    public AbortCause? Cause { get; init; }

    [Id(5)]
    public InquiryResult? InquiryResult { get; init; }

    [Id(6)]
    public bool IsApplied { get; init; }

    /// <summary>See <see cref="ParticipantCall.Asker"/>.</summary>
    [Id(7)]
    public string? Asker { get; init; }

    /// <summary>The number of the operation that was executed or refused.</summary>
    [Id(8)]
    public int? Operation { get; init; }

    /// <summary>The value that was read.</summary>
    [Id(9)]
    public byte[]? Value { get; init; }

    /// <summary>The reason why the operation can never be executed.</summary>
    [Id(10)]
    public string? Refusal { get; init; }

    /// <summary>Whether the session ended without preparing. <see cref="Cause"/> gives the reason.</summary>
    [Id(11)]
    public bool IsEnded { get; init; }

    /// <summary>In the response to an operation: the route to the participant's process.</summary>
    [Id(12)]
    public string? Route { get; init; }

    /// <summary>In the response to an operation: the participant's silo.</summary>
    [Id(13)]
    public string? Silo { get; init; }

    public static ParticipantAnswer Of(ParticipantReply reply, string? asker)
    {
        var answer = new ParticipantAnswer
        {
            Participant = reply.Participant,
            Transaction = reply.Transaction,
            Session = reply.Session,
            Asker = asker,
        };
        return reply switch
        {
            VoteReply vote => answer with { Vote = vote.Vote, Cause = vote.Cause },
            AppliedReply => answer with { IsApplied = true },
            OperationReply operation => answer with { Operation = operation.Number, Value = operation.Value },
            SessionEndedReply ended => answer with { IsEnded = true, Cause = ended.Cause },
            InquiryReply inquiry => answer with { InquiryResult = inquiry.Result },
            _ => throw new ArgumentException($"A {reply.GetType().Name} cannot be sent.", nameof(reply)),
        };
    }

    public ParticipantReply ToReply() => this switch
    {
        { Vote: { } vote } => new VoteReply(Transaction, Participant, Session, vote, Cause),
        { InquiryResult: { } result } => new InquiryReply(Transaction, Participant, Session, result),
        { Operation: { } operation, Refusal: null } =>
            new OperationReply(Transaction, Participant, Session, operation, Value),
        { IsEnded: true } => new SessionEndedReply(Transaction, Participant, Session, Cause ?? AbortCause.SessionLost),
        { IsApplied: true } => new AppliedReply(Transaction, Participant, Session),
        _ => throw new InvalidOperationException($"A response from {Participant} is empty."),
    };
}
