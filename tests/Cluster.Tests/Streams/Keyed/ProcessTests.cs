using Cluster.Streams;
using Cluster.Streams.Testing;

namespace Cluster.Tests.Streams.Keyed;

internal sealed record Login(string User, DateTime Time);

internal sealed record Tries(int Count);

public sealed class ProcessTests
{
    private static readonly DateTime Noon = new(2025, 3, 1, 12, 0, 0, DateTimeKind.Utc);

    [Fact]
    public void Timer_AtTheTimeOfAnEvent_FiresFirst()
    {
        var alerts = PipelineTest.Run(
            logins => Timed(logins).KeyBy(login => login.User).Process<Tries, Login>(
                (login, key) =>
                {
                    key.State = new Tries(key.State.Count + 1);
                    if (key.State.Count == 3)
                        key.Emit(new Login(key.Key, key.Time));

                    key.SetTimer(login.Time.AddMinutes(5));
                },
                onTimer: key => key.Clear()),
            [At("a", 0), At("b", 0), At("b", 1), At("a", 5), At("a", 4), At("b", 6)],
            seeds: 10);

        Assert.Equal([At("a", 5)], alerts);
    }

    [Fact]
    public void DistinctBy_ByTheClock_RemembersAcrossARestartAndThenForgets()
    {
        var (events, ids) = (new SimulatedEvents(), new List<int> { 1, 2, 1 });
        var stream = new SteppedStream(events, SteppedStream.Output(events.Add<int>(ids).DistinctBy(id => id, TimeSpan.FromSeconds(10))));
        stream.Run();
        stream.Restart();
        ids.Add(2);
        stream.Run();
        Assert.Equal((2, 2), (stream.Record.Counts.Filtered, stream.Report.Stages[1].Entries));

        stream.Run(epochs: 6);
        Assert.Equal(0, stream.Report.Stages[1].Entries);
        ids.Add(2);
        stream.Run();
        Assert.Equal([1, 2, 2], events.ResultsOf<int>(0));
    }

    [Fact]
    public void ClockTimer_AfterANewBuild_FiresOnceWithTheOldState()
    {
        var events = new SimulatedEvents();
        var keyed = events.Add<int>([7, 8]).KeyBy(_ => "all").ExpireAfter(TimeSpan.FromSeconds(1));
        var stream = new SteppedStream(events, SteppedStream.Output(keyed.Process<List<int>, int>(Collect, key => key.Emit(-1))));
        stream.Run();
        stream.Restart(null, SteppedStream.Output(keyed.Process<List<int>, int>(Collect, key => key.Emit(key.State.Sum()))));
        stream.Run();
        Assert.Empty(events.ResultsOf<int>(0));

        stream.Run(seconds: 30);
        stream.Restart();
        stream.Run();
        Assert.Equal([15], events.ResultsOf<int>(0));
    }

    [Fact]
    public void Timers_ThatCannotWork_AreRefused()
    {
        var logins = new SimulatedEvents().Add<Login>();
        var keyed = logins.KeyBy(login => login.User);

        Refused("WithTime before KeyBy", () => keyed.Process<int, int>((login, key) => key.SetTimer(login.Time), key => key.Clear()));
        Refused("Pass onTimer", () => keyed.Process<int, int>((_, key) => key.SetClockTimer(TimeSpan.Zero)));
        Refused("WithTime before the DistinctBy", () => Timed(logins.DistinctBy(login => login.User, TimeSpan.FromDays(1))));
        Refused("due already", () => Repeating(0));
        Refused("repeats forever", () => Repeating(1));
    }

    private static IReadOnlyList<int> Repeating(int seconds) => PipelineTest.Run(
        logins => Timed(logins).KeyBy(login => login.User)
            .Process<int, int>((login, key) => key.SetTimer(login.Time), key => key.SetTimer(key.Time.AddSeconds(seconds))),
        [At("a", 0)],
        seeds: 1);

    private static void Refused(string remedy, Func<object> act) =>
        Assert.Contains(remedy, Assert.Throws<InvalidOperationException>(act).Message, StringComparison.Ordinal);

    private static void Collect(int number, KeyContext<string, List<int>, int> key)
    {
        key.State.Add(number);
        key.SetClockTimer(TimeSpan.FromMinutes(1));
    }

    private static Login At(string user, int minutes) => new(user, Noon.AddMinutes(minutes));

    private static EventStream<Login> Timed(EventStream<Login> logins) =>
        logins.WithTime(login => login.Time, TimeSpan.FromMinutes(1), Idleness.Never);
}

[Collection(nameof(StreamSilos))]
public sealed class ProcessUpgradeTests(StreamSilos cluster)
{
    [LongFact]
    public async Task NewBuild_WithAnotherFunction_KeepsTheStateUnlessItsTypeChanges()
    {
        var ended = TestContext.Current.CancellationToken;
        var shops = cluster.Streams.From(new PushedEvents<Purchase>()).KeyBy(sale => sale.Shop);
        var stream = await shops.Process<decimal, Takings>((sale, key) => key.Emit(new(key.Key, key.State += sale.Price)))
            .ToView("processed").StartAsync("processed", ended);
        await stream.PushAsync([new Purchase("a", 1)], null, ended);
        await cluster.ShowsAsync("processed", new Takings("a", 1));

        await shops.Process<decimal, Takings>((sale, key) => key.Emit(new(key.Key, key.State += 10 * sale.Price)))
            .ToView("processed").StartAsync("processed", ended);
        await stream.PushAsync([new Purchase("a", 2)], null, ended);
        await cluster.ShowsAsync("processed", new Takings("a", 1), new Takings("a", 21));

        var other = await shops.Process<Tries, Takings>((_, key) => key.Clear()).ToView("processed").PlanUpgradeAsync("processed", ended);
        Assert.Equal(["Process of decimal by string"], other.Dropped);
        await stream.StopAsync(ended);
    }
}
