using Cluster.Silo;

namespace Cluster.Tests.Compute;

public sealed class CallRetriesTests
{
    private static readonly CallRetries Quick = new() { Pause = TimeSpan.FromMilliseconds(1) };
    private SiloStatus _status = SiloStatus.Active;
    private int _attempts;

    [Fact]
    public async Task Call_ThatTimesOut_IsRepeatedUntilItIsAnswered()
    {
        var failures = new List<Exception>();

        var reply = await AskAsync(Quick with { OnFailure = failures.Add }, () => _attempts < 3 ? throw new TimeoutException() : null);

        Assert.Equal(new Reply<string?>(null), reply);
        Assert.Equal((3, 2), (_attempts, failures.Count));
    }

    [Theory]
    [InlineData(3, 3600, SiloStatus.Active, 3)]
    [InlineData(100, 0, SiloStatus.Active, 1)]
    [InlineData(100, 3600, SiloStatus.ShuttingDown, 1)]
    public async Task Silo_IsLost_AtTheLimitOrWhenItLeaves(int maxAttempts, int seconds, SiloStatus status, int attempts)
    {
        _status = status;
        var retries = Quick with { MaxAttempts = maxAttempts, Within = TimeSpan.FromSeconds(seconds) };

        Assert.Null(await AskAsync(retries, () => throw new IOException()));
        Assert.Equal(attempts, _attempts);
    }

    [Fact]
    public async Task PendingCall_IsAbandoned_WhenTheSiloIsDeclaredDead()
    {
        var asking = Quick.AskAsync(
            () => new TaskCompletionSource<int>().Task, () => _status, TimeProvider.System, TestContext.Current.CancellationToken);
        Assert.False(asking.IsCompleted);

        _status = SiloStatus.Dead;

        Assert.Null(await asking);
    }

    [Fact]
    public async Task Failure_OfTheCalledCode_IsNotRepeated()
    {
        await Assert.ThrowsAsync<ArgumentException>(() => AskAsync(Quick, () => throw new ArgumentException("Wrong.")));
        Assert.Equal(1, _attempts);
    }

    private Task<Reply<string?>?> AskAsync(CallRetries retries, Func<string?> answer) => retries.AskAsync(
        () =>
        {
            _attempts++;
            return Task.FromResult(answer());
        },
        () => _status,
        TimeProvider.System,
        TestContext.Current.CancellationToken);
}
