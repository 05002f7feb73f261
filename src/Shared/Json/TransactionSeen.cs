using Cluster.Transactions;

namespace Cluster.Shared;

/// <summary>One attempt at a transaction.</summary>
/// <param name="Name">The attempt's name, which ends with its number.</param>
/// <param name="Attempt">The attempt's number, from 1.</param>
/// <param name="State">The current state.</param>
/// <param name="Cause">Why it was aborted, where that is known.</param>
/// <param name="StartedAt">When the first attempt began.</param>
/// <param name="Participants">The participants: grain IDs, "register NAME", "lock NAME", and the names of others.</param>
/// <param name="Events">The events, in chronological order.</param>
internal sealed record TransactionSeen(
    string Name, int Attempt, TransactionState State, TransactionAbortCause? Cause, DateTimeOffset StartedAt,
    IReadOnlyList<string> Participants, IReadOnlyList<TransactionSeen.Event> Events)
{
    public static TransactionSeen From(TransactionStatus status) => new(
        status.Name,
        status.Attempt,
        status.State,
        status.Cause,
        status.StartedAt,
        status.Participants,
        [
            .. status.Events.Select(
                one => new Event(one.At, one.Kind, one.Participant, one.Silo, one.Item, one.WaitsFor, one.Cause, one.Declared)),
        ]);

    /// <summary>An event of the attempt.</summary>
    /// <param name="At">The time, by the clock of the process where it happened.</param>
    /// <param name="Kind">The kind of event.</param>
    /// <param name="Participant">The grain; null for the coordinator.</param>
    /// <param name="Silo">The silo; null for the coordinator.</param>
    /// <param name="Item">The item that a lock event refers to.</param>
    /// <param name="WaitsFor">The transactions that it waits for.</param>
    /// <param name="Cause">Why it was aborted.</param>
    /// <param name="Declared">The number of declared transactions in the batch; 0 if it is not a batch.</param>
    internal sealed record Event(
        DateTimeOffset At, TransactionEventKind Kind, string? Participant, string? Silo, string? Item, IReadOnlyList<string> WaitsFor,
        TransactionAbortCause? Cause, int Declared);
}
