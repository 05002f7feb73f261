namespace Cluster.Browser;

/// <summary>Polls for conditions. The timeout is long enough that a slow or busy machine does not fail a test.</summary>
internal static class Polling
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    public static float Milliseconds => (float)Limit.TotalMilliseconds;

    /// <summary>Polls until the result meets the condition. On timeout, fails with the last result.</summary>
    public static async Task<T> UntilAsync<T>(Func<Task<T>> ask, Func<T, bool> isRight, string what, TimeSpan? timeout = null)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(timeout ?? Limit);
        var last = "nothing was answered";
        while (!limit.IsCancellationRequested)
        {
            try
            {
                var answer = await ask();
                if (isRight(answer))
                    return answer;

                last = $"the last answer was {(answer is IEnumerable<object> items ? string.Join('\n', items) : answer)}";
            }
            catch (Exception e) when (e is HttpRequestException || Eventually.IsStale(e))
            {
                last = e.Message;
            }

            await Task.Delay(200, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        throw new TimeoutException($"Waited {timeout ?? Limit} for {what}; {last}.");
    }
}
