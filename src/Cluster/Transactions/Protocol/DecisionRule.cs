namespace Cluster.Transactions.Protocol;

/// <summary>Specifies the commit point of a prepared transaction.</summary>
internal enum DecisionRule
{
    /// <summary>
    /// The transaction is committed once every writer has prepared. Each vote is a compare-and-set on the participant's replicated record,
    /// so the votes are the decision (Gray and Lamport, Consensus on Transaction Commit, 2006), and the caller waits for no further write.
    /// Requires participants whose records are replicated registers.
    /// </summary>
    ByVotes,

    /// <summary>
    /// The transaction is committed once the coordinator sets its decision register, after all votes. This costs one more round. It works
    /// with any participant, because an undecided transaction can be aborted without consulting the others.
    /// </summary>
    ByRegister,
}
