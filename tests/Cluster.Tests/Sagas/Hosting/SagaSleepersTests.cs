using Cluster.Silo.Sagas.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Sagas;

/// <summary>A shard skips sleeping sagas, but never one that may have work.</summary>
public sealed class SagaSleepersTests
{
    private static readonly string[] Sagas = ["long", "short", "busy"];
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task Sleeper_IsLeftAlone_UntilItIsDueOrASiloLeavesOrAnHourHasPassed()
    {
        var sleepers = new SagaSleepers(_time);
        await sleepers.ResumeAsync("long", 1, () => Task.FromResult<DateTimeOffset?>(DateTimeOffset.MaxValue));
        await sleepers.ResumeAsync("short", 1, () => Task.FromResult<DateTimeOffset?>(_time.GetUtcNow().AddMinutes(5)));
        await sleepers.ResumeAsync("busy", 1, () => Task.FromResult<DateTimeOffset?>(null));

        Assert.Equal(["busy"], sleepers.ToResume(Sagas, 1));
        Assert.Equal(["busy", "long", "short"], sleepers.ToResume(Sagas, 2));
        _time.Advance(TimeSpan.FromMinutes(5));
        Assert.Equal(["busy", "short"], sleepers.ToResume(Sagas, 1));
        _time.Advance(TimeSpan.FromMinutes(55));
        Assert.Equal(["busy", "long", "short"], sleepers.ToResume(Sagas, 1));
    }

    [Fact]
    public async Task Answer_ThatAWriteHasOvertaken_IsNotRemembered()
    {
        var (sleepers, answer) = (new SagaSleepers(_time), new TaskCompletionSource<DateTimeOffset?>());
        var asking = sleepers.ResumeAsync("long", 1, () => answer.Task);

        sleepers.Wake("long");
        answer.SetResult(DateTimeOffset.MaxValue);
        await asking;

        Assert.Equal(["long"], sleepers.ToResume(["long"], 1));
    }
}
