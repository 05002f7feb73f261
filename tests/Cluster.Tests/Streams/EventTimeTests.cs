using Cluster.Streams;

namespace Cluster.Tests.Streams;

/// <summary>Events are assigned to the same windows regardless of silo failures.</summary>
public sealed class EventTimeTests
{
    private const int Seeds = 12;
    private static readonly DateTime Noon = new(2024, 5, 1, 12, 0, 0, DateTimeKind.Utc);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Fact]
    public void Branches_WithTheirOwnLateness_JudgeEventsByIt() => Assert.Equal(
        10,
        PipelineTest.Run(
            (EventStream<DateTime> times) => times.WithTime(time => time).TumblingWindow(Minute).GroupBy(_ => 0).Select(_ => 0L)
                .Concat(times.WithTime(time => time, 60 * Minute).TumblingWindow(Minute).GroupBy(_ => 1).Select(g => g.Count())),
            Enumerable.Range(0, 10).Select(minute => Noon.AddMinutes(-minute)),
            Seeds).Sum());

    [Fact]
    public void Distinct_BeforeShorterWindows_KeepsTheEarliestTimes() => Assert.Equal(
        [(1, 1L), (7, 2L), (61, 1L)],
        PipelineTest.Run(
            (EventStream<(int Minute, string User)> visits) => visits
                .WithTime(visit => Noon.AddMinutes(visit.Minute)).Select(visit => visit.User)
                .TumblingWindow(60 * Minute).Distinct()
                .TumblingWindow(Minute).GroupBy(_ => 0).Select(g => ((int)(g.Start - Noon).TotalMinutes, g.Count())),
            [(1, "a"), (7, "b"), (7, "c"), (30, "a"), (61, "a")],
            Seeds));

    [Fact]
    public void Times_OfAllKinds_ShareAWindow() => Assert.Equal(
        [3L],
        PipelineTest.Run(
            (EventStream<DateTime> times) => times.WithTime(time => time).TumblingWindow(Minute).GroupBy(_ => 0).Select(g => g.Count()),
            [Noon, Noon.ToLocalTime(), DateTime.SpecifyKind(Noon, DateTimeKind.Unspecified)],
            Seeds));

    [Theory]
    [InlineData("0 20 10", "0:3", "")]
    [InlineData("0 20 40 60 80 10", "0:6", "")]
    [InlineData("20 40 60 80 5", "20:4", "5")]
    [InlineData("0 100 10", "0:1 100:1", "10")]
    [InlineData("0 100 80", "0:1 80:2", "")]
    public void Session_TakesAnEventOutOfOrder_WhileItIsOpen(string seconds, string sessions, string late)
    {
        var events = seconds.Split(' ').Select(int.Parse).ToList();

        Assert.Equal(sessions, string.Join(' ', PipelineTest.Run((EventStream<int> all) => Count(Sessions(all)), events, Seeds)));
        Assert.Equal(late, string.Join(' ', PipelineTest.Run(
            (EventStream<int> all) =>
                Count(Sessions(all)).Where(_ => false).Concat(Sessions(all).Late().Select(second => $"{second}")), events, Seeds)));
    }

    [Theory]
    [InlineData("Europe/Berlin", "2024-10-25T22:00Z", 24, "2024-10-26T00+02:00 24|2024-10-27T00+02:00 25|2024-10-28T00+01:00 1")]
    [InlineData("Europe/Berlin", "2024-03-29T23:00Z", 24, "2024-03-30T00+01:00 24|2024-03-31T00+01:00 23|2024-04-01T00+02:00 3")]
    [InlineData("America/Havana", "2024-11-02T04:00Z", 24, "2024-11-02T00-04:00 24|2024-11-03T00-04:00 25|2024-11-04T00-05:00 1")]
    [InlineData("America/Havana", "2024-03-09T05:00Z", 24, "2024-03-09T00-05:00 24|2024-03-10T01-04:00 23|2024-03-11T00-04:00 3")]
    [InlineData("Europe/Berlin", "2024-10-27T00:00Z", 1, "2024-10-27T02+02:00 1|2024-10-27T02+01:00 1|2024-10-27T03+01:00 1")]
    [InlineData("Asia/Kolkata", "2024-05-01T00:00Z", 1, "2024-05-01T05+05:30 1|2024-05-01T06+05:30 1|2024-05-01T07+05:30 1")]
    [InlineData("W. Europe Standard Time", "2024-10-27T00:00Z", 1, "2024-10-27T02+02:00 1|2024-10-27T02+01:00 1|2024-10-27T03+01:00 1")]
    public void Windows_InATimeZone_FollowItsClock(string zone, string first, int hours, string expected)
    {
        var start = DateTimeOffset.Parse(first, System.Globalization.CultureInfo.InvariantCulture);

        var windows = PipelineTest.Run(
            (EventStream<DateTimeOffset> times) => times.WithTime(time => time, default, Idleness.Never)
                .TumblingWindow(TimeSpan.FromHours(hours), TimeZoneConverter.TZConvert.GetTimeZoneInfo(zone))
                .GroupBy(_ => 0).Select(g => $"{g.LocalStart:yyyy-MM-ddTHHzzz} {g.Count()}"),
            Enumerable.Range(0, hours == 1 ? 3 : 50).Select(hour => start.AddHours(hour)),
            seeds: 2);

        Assert.Equal(expected, string.Join('|', windows));
    }

    private static WindowedStream<int> Sessions(EventStream<int> seconds) =>
        seconds.WithTime(second => Noon.AddSeconds(second)).SessionWindow(TimeSpan.FromSeconds(30));

    private static EventStream<string> Count(WindowedStream<int> sessions) =>
        sessions.GroupBy(_ => 0).Select(g => $"{(g.Start - Noon).TotalSeconds}:{g.Count()}");
}
