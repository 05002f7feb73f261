using System.Globalization;
using Cluster.Schedules;
using Cluster.Silo.Schedules;

namespace Cluster.Tests.Schedules;

public sealed class ScheduleRecordTests
{
    private static readonly DateTimeOffset Start = new(2027, 1, 4, 0, 30, 0, TimeSpan.Zero);
    private static readonly ScheduleDefinition Hourly = new("job", "0 * * * *") { Saga = "Job" };

    [Fact]
    public void Tick_BecomesOneRun_HoweverOftenAndInWhichOrderClocksPassIt()
    {
        var record = new ScheduleRecord(Hourly, "", Start).Advance(At("00:59")).Advance(At("01:00"));

        Assert.Equal("job@20270104T010000Z", Assert.Single(record.Runs).Id);
        Assert.Same(record, record.Advance(At("01:00")).Advance(At("00:10")).Advance(At("01:01")));
    }

    [Theory]
    [InlineData(MissedTicks.RunLast, "03:30", "02 Skipped, 03 Running")]
    [InlineData(MissedTicks.RunLast, "03:00", "02 Skipped, 03 Running")]
    [InlineData(MissedTicks.Skip, "03:30", "03 Skipped")]
    [InlineData(MissedTicks.Skip, "03:01", "02 Skipped, 03 Running")]
    [InlineData(MissedTicks.RunAll, "03:30", "01 Running, 02 Waiting, 03 Waiting")]
    public void MissedTicks_FollowTheRule(MissedTicks rule, string now, string runs) =>
        Assert.Equal(runs, Describe(new ScheduleRecord(Hourly with { Missed = rule }, "", Start).Advance(At(now))));

    [Theory]
    [InlineData(OverlappingTicks.Skip, "01 Running, 02 Skipped", "01 Succeeded, 02 Skipped")]
    [InlineData(OverlappingTicks.Wait, "01 Running, 02 Waiting", "01 Succeeded, 02 Running")]
    [InlineData(OverlappingTicks.Allow, "01 Running, 02 Running", "01 Succeeded, 02 Running")]
    public void OverlappingTicks_FollowTheRule(OverlappingTicks rule, string during, string after)
    {
        var record = new ScheduleRecord(Hourly with { Overlapping = rule }, "", Start).Advance(At("01:00")).Advance(At("02:00"));

        Assert.Equal((during, after), (Describe(record), Describe(Finish(record).Advance(At("02:30")))));
    }

    [Fact]
    public void YearOfMissedTicks_AllRunInOrder_InARecordOfBoundedSize()
    {
        var (now, ran) = (Start.AddDays(365), new List<DateTimeOffset>());
        var record = new ScheduleRecord(Hourly with { Cron = "@daily", Missed = MissedTicks.RunAll }, "", Start);
        while ((record = record.Advance(now)).Runs.Find(run => run.State == ScheduleRunState.Running) is { } running)
        {
            ran.Add(running.DueAt);
            record = Finish(record);
            Assert.InRange(record.Runs.Count, 1, 120);
        }

        Assert.Equal(Enumerable.Range(1, 365).Select(day => At("00:00").AddDays(day)), ran);
    }

    [Fact]
    public void Pause_DropsItsTicks_ButNotATrigger()
    {
        var record = new ScheduleRecord(Hourly with { Missed = MissedTicks.RunAll }, "", Start).Pause(true, Start)
            .Trigger("a", At("02:10")).Trigger("a", At("02:11")).Advance(At("02:12")).Pause(false, At("03:10")).Advance(At("03:20"));

        Assert.Equal(("02 Running", At("04:00")), (Describe(record), record.NextAt));
    }

    [Fact]
    public void NewDefinition_LeavesARunningRunItsWork_AndOwesNoEarlierTicks()
    {
        var record = new ScheduleRecord(Hourly, "", Start).Advance(At("01:00"))
            .Redefine(Hourly with { Cron = "* * * * *", Saga = "Other" }, "", At("01:30")).Advance(At("01:30"));

        Assert.Equal(("Job", At("01:31")), (Assert.Single(record.Runs).Work!.Saga, record.NextAt));
    }

    [Fact]
    public void LongRun_KeepsItsOutcome_AmongTheTicksThatItOverlapped()
    {
        var record = Enumerable.Range(0, 50)
            .Aggregate(new ScheduleRecord(Hourly, "", Start), (at, hour) => at.Advance(At("01:00").AddHours(hour)));

        record = Finish(record).Advance(At("01:00").AddHours(50));

        Assert.Equal((ScheduleRunState.Succeeded, 21), (record.Runs[0].State, record.Runs.Count));
    }

    [Fact]
    public void Trigger_WithATick_RunsForThatTime_IfItIsAPastTick()
    {
        var record = new ScheduleRecord(Hourly, "", At("05:30"));

        var run = Assert.Single(record.Trigger("a", At("05:40"), At("02:00")).Trigger("a", At("05:41"), At("02:00")).Runs);

        Assert.Equal(("job@manual-20270104T020000Z-a", At("02:00")), (run.Id, run.DueAt));
        Assert.Contains("first after it is 2027-01-04T03:00:00Z", Refusal(At("02:01")), StringComparison.Ordinal);
        Assert.Contains("has not come yet", Refusal(At("06:00")), StringComparison.Ordinal);
        Assert.Contains("before 1970", Refusal(default), StringComparison.Ordinal);

        string Refusal(DateTimeOffset tick) => Assert.Throws<ArgumentException>(() => record.Trigger("b", At("05:40"), tick)).Message;
    }

    [Fact]
    public void LateOutcome_OfAnEarlierStatement_ChangesNothing()
    {
        var started = new ScheduleRecord(Hourly, "", Start).Advance(At("01:00"));
        var first = started.Runs[0];

        var record = started.EndStep(first, first with { Step = 1 }, At("01:01"));

        Assert.Equal(1, record.Runs[0].Step);
        Assert.Same(record, record.EndStep(first, first with { State = ScheduleRunState.Failed }, At("01:02")));
    }

    [Fact]
    public void Failure_IsReported_UntilALaterRunSucceeds_AndTheLastSuccessOutlastsItsRun()
    {
        var record = End(new ScheduleRecord(Hourly, "", Start), 1, ScheduleRunState.Succeeded);
        Assert.Null(record.StatusAt(At("01:30")).Problem);

        record = Enumerable.Range(2, 30).Aggregate(record, (at, hour) => End(at, hour, ScheduleRunState.Failed));

        Assert.Equal(At("01:05"), record.LastSuccess);
        Assert.Contains("job@20270105T070000Z has not succeeded", record.StatusAt(Start).Problem, StringComparison.Ordinal);
        Assert.Null(End(record, 32, ScheduleRunState.Succeeded).FailedRun);

        static ScheduleRecord End(ScheduleRecord record, int hour, ScheduleRunState state)
        {
            record = record.Advance(At("00:00").AddHours(hour));
            return record.EndStep(record.Runs[^1], record.Runs[^1] with { State = state }, At("00:05").AddHours(hour));
        }
    }

    [Fact]
    public void Run_ThatNeverEnds_MakesTheScheduleOverdue_ExceptDuringAPause()
    {
        var record = new ScheduleRecord(Hourly, "", Start).Advance(At("01:00")).Advance(At("02:00")).Advance(At("03:00"));

        Assert.Equal((TimeSpan.Zero, TimeSpan.FromMinutes(70)), (record.OverdueBy(At("01:59")), record.OverdueBy(At("03:10"))));
        Assert.Contains("No run has succeeded since", record.StatusAt(At("03:10")).Problem, StringComparison.Ordinal);
        Assert.Equal(TimeSpan.Zero, record.Pause(true, At("03:10")).OverdueBy(At("09:00")));
        Assert.Equal(TimeSpan.Zero, record.Pause(true, At("03:10")).Pause(false, At("09:10")).OverdueBy(At("10:30")));
    }

    /// <summary>In Berlin, 02:30 does not exist on 28 March 2027, and exists twice on 31 October.</summary>
    [Theory]
    [InlineData("Europe/Berlin", "2027-03-27", "27 01:30, 28 01:00, 29 00:30")]
    [InlineData("W. Europe Standard Time", "2027-10-30", "30 00:30, 31 00:30, 01 01:30")]
    public void DailyTick_AroundAChangeOfClocks_ComesOnceADay(string zone, string from, string ticks)
    {
        var start = DateTimeOffset.Parse(from, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);
        var daily = Hourly with { Cron = "30 2 * * *", TimeZone = zone, Missed = MissedTicks.RunAll };

        var runs = new ScheduleRecord(daily, "", start).Advance(start.AddDays(3)).Runs;

        Assert.Equal(ticks, string.Join(", ", runs.Select(run => run.DueAt.ToString("dd HH:mm", CultureInfo.InvariantCulture))));
    }

    private static DateTimeOffset At(string time) => Start.AddMinutes(-30) + TimeSpan.Parse(time, CultureInfo.InvariantCulture);

    private static string Describe(ScheduleRecord record) => string.Join(", ", record.Runs.Select(run => $"{run.DueAt:HH} {run.State}"));

    private static ScheduleRecord Finish(ScheduleRecord record) =>
        record.Update(record.Runs.First(run => !run.IsFinal).Id, run => run with { State = ScheduleRunState.Succeeded });
}
