using System.Diagnostics.CodeAnalysis;
using Cluster.Messaging;
using Microsoft.Extensions.Logging;

namespace Cluster.Locks.Local;

/// <summary>A lock handle of a provider outside the cluster. It ends exactly once, by disposal or by loss of the lock.</summary>
[SuppressMessage(
    "Design",
    "CA1063:Implement IDisposable correctly",
    Justification = "There is no finalizer: a lock is released by its holder, or when the holder exits.")]
[SuppressMessage("Usage", "CA1816:Dispose methods should call SuppressFinalize", Justification = "There is no finalizer.")]
internal abstract class FencedLockHandle(string name, long token, LocalTurn turn) : IFencedLockHandle
{
    private readonly CancellationTokenSource _lost = new();
    private int _hasEnded;

    public string Name => name;

    public long FencingToken => token;

    public abstract DateTimeOffset? LeaseExpiry { get; }

    public bool IsHeld => Volatile.Read(ref _hasEnded) == 0 && IsWithinLease;

    public CancellationToken Lost => _lost.Token;

    public CancellationToken HandleLostToken => _lost.Token;

    protected virtual bool IsWithinLease => true;

    public void Dispose() => DistributedLockCalls.Wait(async () =>
    {
        await DisposeAsync().ConfigureAwait(false);
        return true;
    });

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _hasEnded, 1) != 0)
            return;
        try
        {
            await ReleaseAsync().ConfigureAwait(false);
        }
        finally
        {
            turn.Leave();
        }
    }

    /// <summary>Marks the lock as lost. Returns false if the handle had already ended.</summary>
    public bool MarkLost(ILogger logger)
    {
        if (Interlocked.Exchange(ref _hasEnded, 1) != 0)
            return false;
        turn.Leave();

        // User callbacks must not run inside the provider.
        Cancellations.Queue(_lost, logger);
        return true;
    }

    /// <summary>Releases the lock. Called at most once, and never for a lost lock.</summary>
    protected abstract ValueTask ReleaseAsync();
}
