using Xunit.Sdk;

namespace Cluster.TestKit;

/// <summary>Polls for a condition, with a generous timeout for slow test machines.</summary>
public static class Eventually
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    public static Task TrueAsync(Func<Task<bool>> condition, string what) => TrueAsync(condition, () => what);

    /// <summary>Waits for a condition. The description is a callback, so it can include the latest state.</summary>
    public static async Task TrueAsync(Func<Task<bool>> condition, Func<string> what)
    {
        using var limit = new CancellationTokenSource(Limit);
        while (!await IsTrueAsync())
        {
            Assert.False(limit.IsCancellationRequested, $"Timed out after {Limit} waiting until {what()}.");
            await Task.Delay(TimeSpan.FromMilliseconds(20));
        }

        async Task<bool> IsTrueAsync()
        {
            try
            {
                return await condition();
            }
            catch (Exception e) when (IsStale(e) && !limit.IsCancellationRequested)
            {
                return false;
            }
        }
    }

    /// <summary>Polls until a value satisfies the predicate, and returns that value.</summary>
    public static async Task<T> GivesAsync<T>(Func<Task<T>> find, Func<T, bool> isRight)
    {
        using var limit = new CancellationTokenSource(Limit);
        while (true)
        {
            try
            {
                var found = await find();
                if (isRight(found))
                    return found;
                if (limit.IsCancellationRequested)
                    Assert.Fail($"Timed out after {Limit} waiting for a matching value; the last was {ArgumentFormatter.Format(found)}.");
            }
            catch (Exception e) when (IsStale(e) && !limit.IsCancellationRequested)
            {
                // The view or copy has no value yet.
            }

            await Task.Delay(TimeSpan.FromMilliseconds(20));
        }
    }

    public static Task TrueAsync(Func<bool> condition, string what) => TrueAsync(() => Task.FromResult(condition()), what);

    /// <summary>Whether a read failed because its view or copy is incomplete or blocked, which may pass.</summary>
    public static bool IsStale(Exception failure) =>
        failure is not XunitException && failure.Message.Contains("use the name stale.", StringComparison.Ordinal);
}
