using Cluster.Messaging;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>A shared timer that ticks each participant at the time it requested. Thread-safe.</summary>
internal sealed class Wakeups(TimeProvider time, IFatalErrorHandler fatal) : SiloLoop(fatal)
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(10);

    private readonly long _began = time.GetTimestamp();
    private readonly Lock _gate = new();
    private readonly PriorityQueue<ParticipantHost, TimeSpan> _queue = new();
    private readonly LoopPause _pause = new(TickInterval, time);
    private TimeSpan _next = TimeSpan.MaxValue;

    /// <summary>The silo's monotonic clock.</summary>
    public TimeSpan Now => time.GetElapsedTime(_began);

    public void Add(ParticipantHost host, TimeSpan at)
    {
        lock (_gate)
        {
            _queue.Enqueue(host, at);
            if (at >= _next)
                return;
        }

        _pause.Signal();
    }

    protected override async Task RunAsync(CancellationToken stopping)
    {
        await _pause.WaitForFirstUseAsync(stopping);
        while (true)
        {
            await _pause.WaitAsync(UntilNext(), stopping);
            Pass.Together(TakeDue(), static due =>
            {
                foreach (var (host, at) in due)
                    host.Tick(at);
            }, isFree: false);
        }
    }

    private TimeSpan UntilNext()
    {
        lock (_gate)
        {
            var now = Now;
            _next = _queue.TryPeek(out _, out var at) && at - now < MaxDelay ? at : now + MaxDelay;
            return _next - now;
        }
    }

    /// <summary>Dequeues the due wakeups. A wakeup that is scheduled while these run waits until after the next pause.</summary>
    private List<(ParticipantHost Host, TimeSpan At)> TakeDue()
    {
        var due = new List<(ParticipantHost Host, TimeSpan At)>();
        lock (_gate)
        {
            for (var now = Now; _queue.TryPeek(out var host, out var at) && at <= now; _queue.Dequeue())
                due.Add((host, at));
        }

        return due;
    }
}
