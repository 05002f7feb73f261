using Cluster.Sagas;
using Cluster.Silo.Sagas.Hosting;

namespace Cluster.Tests.Sagas;

public sealed class StepRetryTests
{
    [Fact]
    public async Task Step_WithTheDefaultOptions_IsRetriedForAQuarterOfAnHour()
    {
        List<TimeSpan> pauses = [];
        var retries = StepRun.RetriesOf(new SagaStepOptions(), mustSucceed: false);
        using var run = new StepRun(
            retries, (_, _) => Task.FromResult(AttemptResult.Unknown), () => { }, new HurriedClock(pauses), CancellationToken.None);

        Assert.Equal(AttemptResult.Unknown, await run.RunAsync());

        Assert.InRange(pauses[0].TotalSeconds, 0, 2);
        Assert.InRange(pauses.Sum(pause => pause.TotalMinutes), 13, 17);
    }

    /// <summary>Notes each delay, and ends it at once.</summary>
    private sealed class HurriedClock(List<TimeSpan> pauses) : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            pauses.Add(dueTime);
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
