namespace Cluster.Transactions.Protocol;

/// <summary>A session's state, as reported to an inquiring participant. All states except <see cref="Prepared"/> are final.</summary>
[Alias("Cluster.Transactions.Protocol.Standing")]
internal enum InquiryResult
{
    /// <summary>The session never prepared and never will, or it committed so long ago that all other writers must have too.</summary>
    Refused,

    /// <summary>The session is durably prepared, and the participant does not know the decision.</summary>
    Prepared,

    /// <summary>The session is durably committed.</summary>
    Committed,
}
