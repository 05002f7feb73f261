using Cluster.Transactions;

namespace Cluster.Dashboard.Components;

/// <summary>Display text for transactions.</summary>
internal static class TransactionWords
{
    public static string State(TransactionStatus status) => status switch
    {
        { State: TransactionState.Active } when IsWaiting(status) => "waiting for a lock",
        { Cause: { } cause } => $"aborted: {Cause(cause)}",
        _ => status.State.ToString().ToLowerInvariant(),
    };

    public static Tone Tone(TransactionStatus status) => status.State switch
    {
        TransactionState.Committed => Components.Tone.Good,
        TransactionState.Aborted => Components.Tone.Warn,
        TransactionState.Unknown => Components.Tone.Bad,
        _ => Components.Tone.Busy,
    };

    public static string Cause(TransactionAbortCause cause) => cause switch
    {
        TransactionAbortCause.Requested => "exception or cancellation",
        TransactionAbortCause.Deadline => "timeout",
        TransactionAbortCause.Wounded => "preempted",
        TransactionAbortCause.ParticipantLost => "a participant was lost",
        TransactionAbortCause.Refused => "a participant refused",
        TransactionAbortCause.CallFailed => "a call failed after it had written",
        _ => "conflict with another commit",
    };

    /// <summary>Returns an event's tooltip.</summary>
    public static string Event(TransactionEvent seen) => seen.Kind switch
    {
        TransactionEventKind.Begun when seen.Declared > 0 => $"started: a batch of {seen.Declared} declared transaction(s)",
        TransactionEventKind.Begun => seen.Participant is null ? "started" : "first call",
        TransactionEventKind.Waits =>
            $"waiting for the lock on {seen.Item}{(seen.WaitsFor.Count > 0 ? $", held by {string.Join(", ", seen.WaitsFor)}" : "")}",
        TransactionEventKind.Granted => $"acquired the lock on {seen.Item}",
        TransactionEventKind.Validated => "reads validated",
        TransactionEventKind.Asked => "commit requested",
        TransactionEventKind.Prepared => "prepared",
        TransactionEventKind.InDoubt => "in doubt: asking the other participants",
        TransactionEventKind.Committed => "committed",
        TransactionEventKind.Aborted => seen.Cause is { } cause ? $"aborted: {Cause(cause)}" : "aborted",
        _ => "outcome unknown",
    };

    /// <summary>Shortens a long participant name by eliding its middle.</summary>
    public static string Grain(string participant) => participant.Length <= 28 ? participant : $"{participant[..12]}…{participant[^15..]}";

    private static bool IsWaiting(TransactionStatus status) =>
        status.Events.Where(one => one.Participant is not null).GroupBy(one => (one.Participant, one.Item))
            .Any(group => group.Last().Kind == TransactionEventKind.Waits);
}
