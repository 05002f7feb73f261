namespace Cluster.Transactions.Protocol;

/// <summary>A participant's vote.</summary>
internal enum Vote
{
    /// <summary>The session ended without preparing and can never commit.</summary>
    No,

    /// <summary>The reads are valid, or the session is durably prepared.</summary>
    Yes,

    /// <summary>The only writer has committed.</summary>
    Committed,

    /// <summary>The session ended so long ago that the participant may have forgotten that it committed.</summary>
    Forgotten,
}
