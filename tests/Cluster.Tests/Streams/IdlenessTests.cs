using Cluster.Streams;
using Cluster.Streams.Testing;
using static Cluster.Tests.Streams.SteppedStream;

namespace Cluster.Tests.Streams;

/// <summary>Event time while inputs pause, wait, restart or have wrong dates.</summary>
public sealed class IdlenessTests
{
    private static readonly DateTime Noon = new(2025, 5, 1, 12, 0, 0, DateTimeKind.Utc);
    private static readonly TimeSpan Five = TimeSpan.FromSeconds(5);
    private readonly SimulatedEvents _events = new();
    private readonly List<DateTime> _first = [];
    private readonly List<DateTime> _second = [];

    private long Counted => _events.ResultsOf<long>(0).Sum();

    [Theory]
    [InlineData(null)]
    [InlineData(30)]
    public void Producer_ThatStallsForLessThanItsIdleness_LosesNothing(int? seconds)
    {
        var idleness = seconds is { } after ? Idleness.After(TimeSpan.FromSeconds(after)) : Idleness.Never;
        var stream = Counting(_events.Add(_first).WithTime(time => time, Five, idleness));

        Stall(stream);
        Assert.Contains("has been silent for 24 s", stream.Report.Silence, StringComparison.Ordinal);
        Resume(stream);

        Assert.Equal((26, 0), (Counted, stream.Record.Late));
    }

    [Fact]
    public void Silence_OfSeveralInputs_NamesTheOneThatHoldsTheWatermark()
    {
        var stream = Counting(_events.Add(_first, _second).WithTime(time => time, Five, Idleness.Never));
        _first.Add(Noon.AddHours(1));
        stream.Run(5);
        _second.Add(Noon);

        stream.Run(25);

        Assert.Contains("1 has been silent", stream.Report.Silence, StringComparison.Ordinal);
        Assert.Equal(stream.Record.Watermark, stream.Report.SilentClock);
    }

    [Fact]
    public void Producer_ThatStallsWithoutARule_LosesNothing()
    {
        var stream = Counting(_events.Add(_first).WithTime(time => time));

        Stall(stream);
        Assert.Contains("has been silent for 24 s", stream.Report.Silence, StringComparison.Ordinal);
        Resume(stream);

        Assert.Equal((26, 0), (Counted, stream.Record.Late));
    }

    [Fact]
    public void Producer_ThatStallsForLongerThanItsIdleness_HasItsLossCountedAsByIdleness()
    {
        var stream = Counting(_events.Add(_first).WithTime(time => time, Five, Idleness.After(Five)));

        Stall(stream);
        Resume(stream);
        _first.Add(Noon);
        stream.Run();

        Assert.Equal((11, 16, 15), (Counted, stream.Record.Late, stream.Record.Counts.LateByIdleness));
    }

    [Fact]
    public void Source_ThatWaits_IsNotIdleAndSaysSo()
    {
        var stream = Counting(_events.Add(_first).WithTime(time => time, Five, Idleness.After(Five)));

        Stall(stream, waits: true);
        Assert.Equal(("The source waits.", 24), (stream.Report.Problem, new TimeSpan(stream.Report.Reading.Lag).TotalSeconds));
        Resume(stream);

        Assert.Equal((26, null), (Counted, stream.Report.Problem));
    }

    [Fact]
    public void LastWindow_ClosesAfterTheIdleness_OrNever()
    {
        var times = _events.Add(_first);
        var stream = new SteppedStream(
            _events,
            Output(Count(times.WithTime(time => time, Five, Idleness.After(TimeSpan.FromMinutes(1))))),
            Output(Count(times.WithTime(time => time, Five, Idleness.Never))));
        _first.Add(Noon);

        stream.Run(55);
        Assert.Equal(0, Counted);
        stream.Run(10);

        Assert.Equal((1, 0), (Counted, _events.ResultsOf<long>(1).Count));
    }

    [Fact]
    public void Restart_WithTwoInputs_KeepsTheLateness()
    {
        var stream = Counting(_events.Add(_first, _second).WithTime(time => time, TimeSpan.FromMinutes(10)));
        _first.Add(Noon);
        _second.Add(Noon.AddMinutes(30));
        stream.Run();

        stream.Restart();
        stream.Run(10);

        Assert.Equal(Noon.AddMinutes(-10).Ticks, stream.Record.Watermark);
    }

    [Fact]
    public void Branches_WithTimesADayApart_KeepTheirOwnThroughIdlenessAndARestart()
    {
        var (times, idleness) = (_events.Add(_first), Idleness.After(TimeSpan.FromSeconds(1)));
        var stream = new SteppedStream(
            _events,
            Output(Count(times.WithTime(time => time, default, idleness))),
            Output(Count(times.WithTime(time => time.AddDays(1), default, idleness))));
        for (var minute = 0; minute < 10; minute++)
        {
            _first.Add(Noon.AddMinutes(minute));
            stream.Run(10);
            stream.Restart();
        }

        Assert.Equal((10, 10, 0), (Counted, _events.ResultsOf<long>(1).Sum(), stream.Record.Late));
    }

    [Theory]
    [InlineData(2062, true)]
    [InlineData(2062, false)]
    [InlineData(9999, true)]
    [InlineData(9999, false)]
    public void Event_FarAhead_IsSetAsideAndMovesNoTime(int year, bool hasRule)
    {
        var times = _events.Add(_first);
        var stream = Counting(hasRule ? times.WithTime(time => time, default, Idleness.Never) : times.WithTime(time => time));
        _first.AddRange([Noon, new DateTime(year, 12, 31, 23, 59, 59), Noon.AddSeconds(1), Noon.AddMinutes(1)]);

        stream.Run();

        Assert.Equal((2, 0, 1), (Counted, stream.Record.Late, stream.Record.Counts.SetAside));
        Assert.Equal("event 2 of input 0", stream.Record.Counts.LastSetAside!.Place);
    }

    [Fact]
    public void Rewind_OpensLaterWindows_AndRepeatsNoClosedOne()
    {
        var stream = Counting(_events.Add(_first).WithTime(time => time, default, Idleness.Never));
        _first.Add(Noon);
        stream.Run();
        _first.AddRange([Noon.AddDays(100), Noon.AddMinutes(1)]);
        stream.Run();
        Assert.Equal((1, 1), (Counted, stream.Record.Late));

        stream.Restart(record => record.RewoundTo(Noon.Ticks));
        stream.Run();
        stream.Restart();
        _first.AddRange([Noon.AddSeconds(1), Noon.AddSeconds(2), Noon.AddMinutes(2)]);
        stream.Run();

        // The first window's second result contains only the new events.
        Assert.Equal((2, 1), (Counted, stream.Record.Late));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Sessions_AfterAWrongDate_CountLateEvents_WithoutWaitingForThatDate(int inputs)
    {
        var times = (inputs == 1 ? _events.Add(_first) : _events.Add(_first, _second)).WithTime(time => time, default, Idleness.Never);
        var stream = new SteppedStream(_events, Output(times.SessionWindow(Five).GroupBy(_ => 0).Select(g => g.Count())));
        _first.AddRange([Noon, Noon.AddDays(100), Noon.AddSeconds(1), Noon.AddMinutes(1)]);
        _second.AddRange([Noon.AddMinutes(2)]);
        stream.Run();
        Assert.Equal((1, 2), (Counted, stream.Record.Late));

        stream.Restart(record => record.RewoundTo(Noon.AddMinutes(2).Ticks));
        _first.AddRange([Noon.AddMinutes(3), Noon.AddMinutes(4)]);
        _second.Add(Noon.AddMinutes(4));
        stream.Run();

        Assert.Equal((1 + inputs, 2), (Counted, stream.Record.Late));
    }

    private static EventStream<long> Count(EventStream<DateTime> times) =>
        times.TumblingWindow(Five).GroupBy(_ => 0).Select(g => g.Count());

    private SteppedStream Counting(EventStream<DateTime> times) => new(_events, Output(Count(times)));

    private void Stall(SteppedStream stream, bool waits = false)
    {
        _first.Add(Noon.AddSeconds(1));
        stream.Run(waits ? 1 : 0);
        (_events.IsPaused, _events.IsWaiting) = (waits, waits);
        stream.Run(25);
    }

    private void Resume(SteppedStream stream)
    {
        _events.IsPaused = false;
        _first.AddRange([.. Enumerable.Range(0, 25).Select(second => Noon.AddSeconds(second)), Noon.AddMinutes(1)]);
        stream.Run();
    }
}
