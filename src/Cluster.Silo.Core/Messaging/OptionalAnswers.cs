namespace Cluster.Silo;

/// <summary>For work that asks several processes, and goes on without those that do not answer.</summary>
internal static class OptionalAnswers
{
    /// <summary>Returns the answer to a call, or null if the callee cannot be reached or does not answer in time.</summary>
    public static async Task<T?> OrNullAfterAsync<T>(
        this Task<T> call, TimeSpan timeout, TimeProvider time, Action<Exception>? onFailure = null,
        CancellationToken cancellationToken = default)
        where T : class
    {
        try
        {
            return await call.WaitAsync(timeout, time, cancellationToken);
        }
        catch (Exception failure) when (failure is TimeoutException or OrleansException)
        {
            onFailure?.Invoke(failure);
            return null;
        }
    }
}
