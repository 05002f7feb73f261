namespace Cluster.Transactions.Declared;

/// <summary>A pending declared transaction. Guarded by the lock of its <c>DeclaredCaller</c>.</summary>
internal sealed class DeclaredWait(byte[] code)
{
    private readonly TaskCompletionSource<DeclaredAnswer> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public byte[] Code => code;

    /// <summary>The call's number in the session; 0 until it is sent.</summary>
    public long Number { get; set; }

    /// <summary>Whether the caller has stopped waiting.</summary>
    public bool IsGivenUp { get; set; }

    /// <summary>The session in which the call was sent; 0 until then.</summary>
    public long Session { get; set; }

    public TimeSpan SentAt { get; set; }

    public Task<DeclaredAnswer> Answer => _answer.Task;

    public void Complete(DeclaredAnswer answer) => _answer.TrySetResult(answer);
}
