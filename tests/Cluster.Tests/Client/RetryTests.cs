using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Client;

public sealed class RetryTests
{
    private readonly SkippingTime _time = new();
    private readonly List<Exception> _retried = [];
    private int _attempts;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private Retry OnIoErrors => new(_time, failure => failure is IOException) { OnRetry = _retried.Add };

    [Fact]
    public async Task Run_ThatKeepsFailing_DoublesItsDelayUpToTheLimit()
    {
        Assert.Equal(101, await OnIoErrors.RunAsync(() => FailAsync(times: 100), Token));

        Assert.Equal([100, 200, 400, 800, 1600, 3200, .. Enumerable.Repeat(5000, 94)], _time.Milliseconds);
        Assert.Equal(100, _retried.Count);
    }

    [Fact]
    public async Task Run_WithAFailureThatIsNotTransient_ThrowsIt()
    {
        await Assert.ThrowsAsync<FormatException>(() => OnIoErrors.RunAsync(
            () => ++_attempts == 1 ? throw new IOException() : throw new FormatException(), Token));

        Assert.Equal(2, _attempts);
    }

    [Theory]
    [InlineData(3, 1000, "3")]
    [InlineData(1000, 2, "6")]
    public async Task Run_AtALimit_ThrowsTheLastFailure(int maxAttempts, int seconds, string last)
    {
        var retry = OnIoErrors with { MaxAttempts = maxAttempts, Within = TimeSpan.FromSeconds(seconds) };

        Assert.Equal(last, (await Assert.ThrowsAsync<IOException>(() => retry.RunAsync(() => FailAsync(times: 100), Token))).Message);
    }

    [Fact]
    public async Task Run_WithACanceledToken_MakesOneAttempt()
    {
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => OnIoErrors.RunAsync(() => FailAsync(times: 1), new(canceled: true)));

        Assert.Equal(2, await OnIoErrors.RunAsync(() => FailAsync(times: 1), new(canceled: true)));
        Assert.Empty(_retried);
    }

    [Fact]
    public async Task Run_OnAGrainsScheduler_StaysOnIt()
    {
        var scheduler = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;
        List<TaskScheduler> seen = [];
        var retry = Retry.Always(TimeProvider.System, _ => seen.Add(TaskScheduler.Current)).Every(TimeSpan.FromMilliseconds(1));

        await new TaskFactory(scheduler).StartNew(() => retry.RunAsync(AttemptAsync, Token), Token).Unwrap();

        Assert.Equal(Enumerable.Repeat(scheduler, 7), seen);

        Task AttemptAsync()
        {
            seen.Add(TaskScheduler.Current);
            return Task.Run(() => FailAsync(times: 3), Token);
        }
    }

    private Task<int> FailAsync(int times) => ++_attempts > times ? Task.FromResult(_attempts) : throw new IOException($"{_attempts}");

    /// <summary>Records each delay, and lets it pass at once.</summary>
    private sealed class SkippingTime : FakeTimeProvider
    {
        public List<int> Milliseconds { get; } = [];

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Milliseconds.Add((int)dueTime.TotalMilliseconds);
            Advance(dueTime);
            return System.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
