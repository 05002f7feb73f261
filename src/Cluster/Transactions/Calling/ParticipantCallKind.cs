namespace Cluster.Transactions.Calling;

/// <summary>
/// The kinds of requests on the wire. Grain code reads and writes locally at its participant, so only batches of declared transactions send
/// operations.
/// </summary>
internal enum ParticipantCallKind : byte
{
    Validate,
    Prepare,
    Commit,
    Abort,
    Abandon,
    Applied,
    Inquire,
    Check,
    Operate,
}
