using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>Tracks the operations that grain code awaits in one transaction. Guarded by the participant host's lock.</summary>
internal sealed class LocalSession(TransactionId transaction)
{
    private readonly Dictionary<int, TaskCompletionSource<ParticipantReply>> _waiting = [];

    /// <summary>The number of the last operation.</summary>
    public int Operations { get; set; }

    /// <summary>Why the participant ended the session, or null if it is still active.</summary>
    public AbortCause? Ended { get; set; }

    public TimeSpan EndedAt { get; set; }

    public bool IsWaiting => _waiting.Count > 0;

    public Task<ParticipantReply> WaitFor(int operation)
    {
        var source = new TaskCompletionSource<ParticipantReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        _waiting.Add(operation, source);
        return source.Task;
    }

    public void Answer(OperationReply reply)
    {
        if (_waiting.Remove(reply.Number, out var source))
            source.TrySetResult(reply);
    }

    /// <summary>Fails all pending operations with the given cause.</summary>
    public void End(string participant, AbortCause cause)
    {
        foreach (var source in _waiting.Values)
            source.TrySetResult(new SessionEndedReply(transaction, participant, null, cause));
        _waiting.Clear();
    }
}
