using Cluster.Client;

namespace Cluster.Files;

/// <summary>
/// Sends calls to the client's <see cref="IFilesGrain"/>, and retries them if the silo fails. <see cref="IdempotentAttribute"/> is
/// unsuitable: on a slow connection, it would resend a piece every second.
/// </summary>
internal sealed class FileCalls(IGrainFactory grains)
{
    private const int MaxAttempts = 4;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly Guid _key = Guid.NewGuid();

    public IFilesGrain Grain => grains.GetGrain<IFilesGrain>(_key);

    /// <summary>Makes a call with retries. The call must have no effect that readers can see.</summary>
    public async Task<T> CallAsync<T>(Func<IFilesGrain, Task<T>> call, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var grain = Grain;
            try
            {
                var activation = await grain.IdentifyAsync(cancellationToken).ConfigureAwait(false);
                return await WatchAsync(call(grain), grain, activation, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception e) when (e is OutcomeUnknownException or TimeoutException or OrleansMessageRejectionException)
            {
                if (attempt == MaxAttempts)
                    throw new ClusterUnreachableException($"No silo responded in {MaxAttempts} attempts. {e.Message}", e);

                await Task.Delay(PollInterval * (attempt - 1), cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Makes a call that replaces or deletes a file. After a lost response, any failure leaves the outcome unknown. A call that the store
    /// cannot deduplicate is sent only once, because either attempt could undo a later write.
    /// </summary>
    public async Task<T> CommitAsync<T>(
        string path, bool isRepeatable, Func<IFilesGrain, Task<T>> call, CancellationToken cancellationToken)
    {
        var sent = 0;
        try
        {
            return await CallAsync(Send, cancellationToken).ConfigureAwait(false);
        }
        catch (ClusterException e) when (
            sent > 1 || (sent == 1 && e is ClusterUnreachableException or FileStoreException { Error: FileStoreError.Unavailable }))
        {
            throw new OutcomeUnknownException($"'{path}' may or may not have been changed. Check it, or try again. {e.Message}", e);
        }

        Task<T> Send(IFilesGrain grain) =>
            ++sent == 1 || isRepeatable ? call(grain) : throw new ClusterException("The silo did not respond.");
    }

    /// <inheritdoc cref="IFilesGrain.ReadAsync"/>
    public async Task<byte[]> ReadAsync(FileEntry file, long offset, CancellationToken cancellationToken) => (await BulkTransfers.RunAsync(
        file.Length - offset, () => CallAsync(grain => grain.ReadAsync(file, offset, cancellationToken), cancellationToken),
        cancellationToken).ConfigureAwait(false)).Value;

    /// <summary>Waits for a response while the same activation is alive. Orleans does not notify clients of a silo's death.</summary>
    private static async Task<T> WatchAsync<T>(Task<T> response, IFilesGrain grain, Guid activation, CancellationToken cancellationToken)
    {
        OwnCalls.Forget(response);
        while (true)
        {
            await ((Task)response).WaitAsync(PollInterval, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (response.IsCompleted)
                return await response.ConfigureAwait(false);

            cancellationToken.ThrowIfCancellationRequested();
            if (await grain.IdentifyAsync(cancellationToken).ConfigureAwait(false) != activation && !response.IsCompleted)
                throw new OutcomeUnknownException("The silo was lost during the call.");
        }
    }
}
