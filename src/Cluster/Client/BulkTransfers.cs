namespace Cluster.Client;

/// <summary>
/// Limits how many large messages this process has in flight. Calls share connections, so a lock's renewal waits behind every piece of
/// a result or file that was sent before it.
/// </summary>
internal static class BulkTransfers
{
    /// <summary>A message up to this size needs no turn.</summary>
    public const int SmallBytes = 256 << 10;

    /// <summary>A call that waits for a dead silo or a store must not hold up the other transfers.</summary>
    private static readonly TimeSpan LongestTurn = TimeSpan.FromSeconds(5);

    private static readonly SemaphoreSlim Turns = new(4);

    /// <summary>Makes a call that sends or receives about so many bytes.</summary>
    public static Task<T> RunAsync<T>(long bytes, Func<Task<T>> call, CancellationToken cancellationToken) =>
        bytes <= SmallBytes ? call() : RunAsync(call, cancellationToken);

    /// <summary>Makes a call that sends or receives a few MiB.</summary>
    public static async Task<T> RunAsync<T>(Func<Task<T>> call, CancellationToken cancellationToken)
    {
        Task<T> transfer;
        await Turns.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            transfer = call();
            await ((Task)transfer).WaitAsync(LongestTurn, TimeProvider.System, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            Turns.Release();
        }

        return await transfer.ConfigureAwait(false);
    }
}
