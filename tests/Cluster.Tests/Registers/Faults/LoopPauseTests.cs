using Cluster.Silo;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Registers;

public sealed class LoopPauseTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();
    private readonly LoopPause _pause;

    public LoopPauseTests() => _pause = new LoopPause(Interval, _time);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task NotSignaled_LastsTheLongestTime()
    {
        var waiting = _pause.WaitAsync(Longest, Cancelled);
        Pass(Interval);
        Pass(Longest - Interval - TimeSpan.FromMilliseconds(1));
        Assert.False(waiting.IsCompleted);

        Pass(TimeSpan.FromMilliseconds(1));

        Assert.False(await waiting);
    }

    [Fact]
    public async Task SignaledWhileWaiting_EndsAtOnce()
    {
        var waiting = _pause.WaitAsync(Longest, Cancelled);
        Pass(Interval * 2);

        _pause.Signal();

        Assert.True(await waiting);
    }

    [Fact]
    public async Task SignaledBefore_LastsTheIntervalAndNoLonger()
    {
        _pause.Signal();
        var waiting = _pause.WaitAsync(Longest, Cancelled);
        Pass(Interval / 2);
        Assert.False(waiting.IsCompleted);

        Pass(Interval / 2);

        Assert.True(await waiting);
    }

    [Fact]
    public async Task SignaledOnce_EndsOnePause()
    {
        _pause.Signal();
        var first = _pause.WaitAsync(Longest, Cancelled);
        Pass(Interval);
        Assert.True(await first);

        var second = _pause.WaitAsync(Longest, Cancelled);
        Pass(Interval * 2);

        Assert.False(second.IsCompleted);
    }

    [Fact]
    public async Task Stopped_EndsWithAnException()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancelled);
        var waiting = _pause.WaitAsync(Longest, stop.Token);
        Pass(Interval * 2);

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    /// <summary>No interleaving of signal and wait may lose a signal. A lost signal would block the loop for a minute.</summary>
    [Fact]
    public async Task SignaledByManyThreads_NothingIsLost()
    {
        const int Items = 2_000;
        var pause = new LoopPause(TimeSpan.FromTicks(1), TimeProvider.System);
        var (left, taken) = (0, 0);
        var signaling = Task.Run(() => Parallel.For(0, Items, _ =>
        {
            Interlocked.Increment(ref left);
            pause.Signal();
        }), Cancelled);
        while (taken < Items)
        {
            await pause.WaitAsync(TimeSpan.FromMinutes(1), Cancelled).WaitAsync(TimeSpan.FromSeconds(30), Cancelled);
            taken += Interlocked.Exchange(ref left, 0);
        }

        await signaling;
        Assert.Equal(Items, taken);
    }

    private void Pass(TimeSpan by) => _time.Advance(by);
}
