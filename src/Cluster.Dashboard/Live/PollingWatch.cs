namespace Cluster.Dashboard.Live;

/// <summary>Reads one part of the cluster's state periodically for all pages that show it.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="value">Receives each reading.</param>
/// <param name="keptReadings">The number of periods to keep polling after the last page closes, or null to poll always.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Receives the first failure of a series.</param>
internal abstract partial class PollingWatch<T>(
    ClusterConnection cluster, LiveValue<T> value, int? keptReadings, TimeProvider time, ILogger logger) : BackgroundService
    where T : class
{
    protected static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>A page reports a silent cluster well before the call itself would time out.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);
    private readonly SemaphoreSlim _refresh = new(0, 1);
    private readonly Subscribers _pages = new();

    /// <summary>The pause before the next reading.</summary>
    protected virtual TimeSpan Pause => Period;

    /// <summary>Whether a reading is cheap enough to start while one that timed out is still running.</summary>
    protected virtual bool AllowsOverlap => false;

    /// <summary>Polls until the page is closed.</summary>
    public void Subscribe(CancellationToken closed)
    {
        closed.Register(_pages.Add().Dispose);
        Refresh();
    }

    /// <summary>Reads now, for a page that has just changed something.</summary>
    public void Refresh()
    {
        lock (_refresh)
        {
            if (_refresh.CurrentCount == 0)
                _refresh.Release();
        }
    }

    public override void Dispose()
    {
        base.Dispose();
        _refresh.Dispose();
    }

    protected abstract Task<T> ReadAsync(ClusterClient client, CancellationToken cancellationToken);

    /// <summary>Adds a reading to the chart.</summary>
    protected virtual void Record(DateTimeOffset now, T reading)
    {
    }

    /// <summary>Called when reading stops, so that the chart does not bridge the gap.</summary>
    protected virtual void Suspend()
    {
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await cluster.WaitAsync(stoppingToken);
        var subscribedAt = DateTimeOffset.MinValue;
        while (!stoppingToken.IsCancellationRequested)
        {
            var now = time.GetUtcNow();
            subscribedAt = _pages.Any ? now : subscribedAt;
            if (keptReadings is not { } kept || now - subscribedAt <= Period * kept)
            {
                await UpdateAsync(stoppingToken);
                await _refresh.WaitAsync(Pause, stoppingToken);
            }
            else
            {
                Suspend();
                await _refresh.WaitAsync(stoppingToken);
            }
        }
    }

    private async Task UpdateAsync(CancellationToken cancellationToken)
    {
        var read = ReadAsync(cluster.Client, cancellationToken);
        try
        {
            var reading = await read.WaitAsync(ReadTimeout, time, cancellationToken);
            Record(time.GetUtcNow(), reading);
            value.Set(reading);
        }
        catch (Exception e)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (value.Current.Problem is null)
                LogFailed(logger, e);

            value.Fail(e is TimeoutException ? $"No silo has answered within {ReadTimeout.TotalSeconds:0} s." : e.Message);

            // A reading can be hundreds of calls, which the client retries. More would keep an overloaded cluster from recovering.
            if (!AllowsOverlap)
                await Task.WhenAny(read);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Could not read the cluster's state; retrying.")]
    private static partial void LogFailed(ILogger logger, Exception exception);
}

/// <summary>Counts the subscribed pages.</summary>
internal sealed class Subscribers
{
    private int _count;

    public bool Any => Volatile.Read(ref _count) > 0;

    /// <summary>Adds a subscriber until the result is disposed.</summary>
    public IDisposable Add()
    {
        Interlocked.Increment(ref _count);
        return new Subscription(this);
    }

    private sealed class Subscription(Subscribers subscribers) : IDisposable
    {
        private int _isDisposed;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isDisposed, 1) == 0)
                Interlocked.Decrement(ref subscribers._count);
        }
    }
}
