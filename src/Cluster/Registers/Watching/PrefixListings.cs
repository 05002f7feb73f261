using System.Diagnostics.CodeAnalysis;

namespace Cluster.Registers.Watching;

/// <summary>
/// Queues the first listings of a client's prefix watches, so that watches that start together do not time each other out. Thread-safe.
/// </summary>
/// <remarks>Unlike a call that waits for admission, a listing has no deadline. It waits as long as the cluster answers.</remarks>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "It has no wait handle.")]
internal sealed class PrefixListings
{
    public const int MaxRunning = 32;

    private readonly SemaphoreSlim _turns = new(MaxRunning);
    private long _answers;

    /// <summary>Rises whenever a majority answers one of the watches.</summary>
    public long Answers => Interlocked.Read(ref _answers);

    public void NoteAnswer() => Interlocked.Increment(ref _answers);

    /// <summary>Runs a part of a listing in its turn.</summary>
    /// <param name="list">Must not run the user's code, which could keep the turn forever.</param>
    /// <param name="timeout">After this time without any answer, the listing runs out of turn, so that it soon reports the outage.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<T> RunAsync<T>(Func<Task<T>> list, TimeSpan timeout, CancellationToken cancellationToken)
    {
        for (var seen = Answers; !await _turns.WaitAsync(timeout, cancellationToken).ConfigureAwait(false); seen = Answers)
        {
            if (Answers == seen)
                return await list().ConfigureAwait(false);
        }

        try
        {
            return await list().ConfigureAwait(false);
        }
        finally
        {
            _turns.Release();
        }
    }
}
