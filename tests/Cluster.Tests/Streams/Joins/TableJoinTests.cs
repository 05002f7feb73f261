using Cluster.Streams;
using Cluster.Streams.Pipelines;

namespace Cluster.Tests.Streams.Joins;

public sealed class TableJoinTests : JoinTestBase
{
    [Fact]
    public void Join_FollowsUpsertsAndDeletions_AndCountsTheUnmatched()
    {
        Start(Left.Join(Right.AsTable(KeyOf).Where(row => !row.IsDeleted), KeyOf, Pair));
        Add([new("a", 1), new("b", 1)], [new("a", 10), new("b", 20)]);
        Add([], [new("a", 5), new("b", 0, IsDeleted: true)]);
        Stream.Restart();

        Add([new("a", 2), new("b", 2), new(null, 2)], []);

        Assert.Equal(("a1:10 a2:5 b1:20", 2, 1), (Results, Stream.Record.Counts.Filtered, Stream.Report.Stages[1].Entries));
    }

    [Fact]
    public void Join_WhileTheTableLoads_ReadsNoEventsAndSaysSo()
    {
        Rights.Add(new("a", 10));
        Lefts.Add(new("a", 1));
        Events.IsPaused = true;
        Start(Left.LeftJoin(Right.AsTable(KeyOf), KeyOf, Pair));
        Stream.Run(5);
        Assert.Contains("Events wait until the table", Stream.Report.Problem, StringComparison.Ordinal);

        Events.IsPaused = false;
        Stream.Run(1);
        Assert.Equal(1, Stream.Record.Events);
        Stream.Run();

        Assert.Equal(("a1:10", null), (Results, Stream.Report.Problem));
    }

    [Fact]
    public void Gate_WaitsForAPartThatWasJustFound_ButNotForEver()
    {
        var gate = new TableGate(Enumerable.Range(1, 1).ToLookup(_ => 0), began: 0);

        Assert.Equal(1, Assert.Single(gate.Loading([], [new(1, "first", null)])));
        Assert.Empty(gate.Loading([], [new(1, "second", null)]));
    }

    [Fact]
    public void Events_ThatAlsoFillASecondTable_StillWaitForTheFirst()
    {
        Rights.Add(new("a", 10));
        Lefts.Add(new("a", 1));

        Start(Left.LeftJoin(Right.AsTable(KeyOf), KeyOf, (mark, row) => row ?? mark).Join(Left.AsTable(KeyOf), KeyOf, Pair));
        Assert.Equal(1, Stream.Record.Events);
        Stream.Run();

        Assert.Equal("a10:1", Results);
    }

    [Fact]
    public void Sources_ThatAreTablesForEachOther_DoNotWait()
    {
        Start(Left.Join(Right.AsTable(KeyOf), KeyOf, Pair).Concat(Right.Join(Left.AsTable(KeyOf), KeyOf, Pair)));

        Add([new("a", 1)], [new("a", 2)]);

        Assert.Equal("a1:2 a2:1", Results);
    }

    [Fact]
    public void Join_WithADatedQuietTable_TakesTheNewestRowAndHoldsNoWindow()
    {
        var table = Timed(Right).AsTable(KeyOf).Where(row => !row.IsDeleted);
        Start(Timed(Left).LeftJoin(table, KeyOf, Pair).TumblingWindow(Seconds(10)).Distinct());

        Add([new("a", 50), new("b", 50), new("a", 60)], [new("a", 2), new("a", 1), new("b", 2, IsDeleted: true), new("b", 1)]);

        Assert.Equal("a50:2 b50:", Results);
    }

    [Fact]
    public void RunningGroups_MoveBetweenKeys_AndANewBuildProjectsThemAgain()
    {
        var counts = Right.Select(KeyOf).CountByKey();
        Start(Left.Join(counts.AsTable(row => row.Value), mark => mark.Second, (mark, row) => $"{mark.Key}:{row.Key}"));
        Add([new("x", 1)], [new("a", 0), new("b", 0)]);
        Add([new("y", 1)], [new("a", 0)]);

        var upper = counts.Select(row => KeyValuePair.Create(row.Key!.ToUpperInvariant(), row.Value)).AsTable(row => row.Value);
        Stream.Restart(
            record => record with { IsRebuilt = false },
            SteppedStream.Output(Left.Join(upper, mark => mark.Second, (mark, row) => $"{mark.Key}:{row.Key}")));
        Add([new("z", 2)], []);

        Assert.Equal("x:a x:b y:b z:A", Results);
    }

    [Fact]
    public void Change_OfARowThatTheTableLacks_IsBad()
    {
        List<RowChange<Mark>> changes =
            [new(ChangeKind.Insert, null, new("a", 1), Noon), new(ChangeKind.Delete, new("a", 2), null, Noon)];

        Start(Left.Join(Events.Add<RowChange<Mark>>(changes).AsTable(row => row.Key), KeyOf, Pair));

        Assert.Contains("only other rows with its key", Stream.Record.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Selector_ThatThrows_HoldsTheStreamUntilTheEventIsSkipped()
    {
        Start(Left.Join(Right.AsTable(KeyOf), KeyOf, (mark, row) => $"{row.Second / mark.Second}"));
        Add([new("a", 0), new("a", 2)], [new("a", 6)]);
        Assert.Equal("", Results);

        Stream.Restart(record => record.Skipping(record.Held!));
        Add([], [new("a", 8)]);

        Assert.Equal(("4", 1), (Results, Stream.Record.Counts.SetAside));
    }

    [Fact]
    public void JoinAsOf_WithAQuietTable_WaitsAndSaysSo()
    {
        Start(Timed(Left).JoinAsOf(Timed(Right).AsTable(KeyOf), KeyOf, Pair));
        Add([new("a", 5), new("a", 9)], [new("a", 1), new("b", 5)]);
        Stream.Run(12);
        Assert.Contains("If the table seldom changes", Stream.Report.Problem, StringComparison.Ordinal);

        Add([], [new("a", 5), new("a", 6)]);

        Assert.Equal(("a5:5", null), (Results, Stream.Report.Problem));
    }

    [Fact]
    public void JoinAsOf_WithLateChanges_CountsThemAndAppliesTheNewest()
    {
        Start(Timed(Left).JoinAsOf(Timed(Right, Idleness.After(Seconds(1))).AsTable(KeyOf), KeyOf, Pair));
        Add([new("a", 5), new("a", 9)], [new("a", 1)]);
        Stream.Run();

        Add([new("a", 20)], [new("a", 4), new("a", 3)]);
        Stream.Run();

        Assert.Equal(("a5:1 a9:4", 2, 1), (Results, Stream.Record.Late, Stream.Record.Counts.LateByIdleness));
    }

    [Fact]
    public void JoinAsOf_AfterARewind_CountsEventsOfForgottenVersionsAsLate()
    {
        Start(Timed(Left).LeftJoinAsOf(Timed(Right).AsTable(KeyOf), KeyOf, Pair));
        Add([new("z", 9000)], [.. Enumerable.Range(1, 50).Select(second => new Mark("a", second)), new(null, 9000)]);

        // The entries are the pending event, the current row, and the time before which its key's history was dropped.
        Assert.Equal(3, Stream.Report.Stages[1].Entries);
        Stream.Restart(record => record.RewoundTo(Noon.Ticks));
        Add([new("a", 49), new("a", 50), new("a", 99)], [new(null, 99)]);

        Assert.Equal(("a50:50", 1), (Results, Stream.Record.Late));
    }

    [Fact]
    public void Where_OnRowChanges_FollowsRowsInAndOut()
    {
        List<RowChange<Mark>> changes = [new(ChangeKind.Insert, null, new("a", 1)), new(ChangeKind.Insert, null, new("a", 7))];
        var table = Events.Add<RowChange<Mark>>(changes).AsTable(row => row.Key).Where(row => row.Second < 5).Where(row => row.Second > 0);
        Start(Left.LeftJoin(table, KeyOf, Pair));
        Add([new("a", 1)], []);

        changes.AddRange([new(ChangeKind.Update, new("a", 7), new("a", 2)), new(ChangeKind.Update, new("a", 1), new("a", 0))]);
        Add([new("a", 2)], []);

        Assert.Equal("a1:1 a2:2", Results);
    }

    [Fact]
    public void Results_ThatAlsoFillATable_AreNotLateByTheTimeOfItsEvents()
    {
        var rows = Timed(Right).DistinctBy(row => row, Seconds(1));
        Start(
            rows.Select(row => Pair(row, null)).TumblingWindow(Seconds(10)).Distinct(),
            SteppedStream.Output(Timed(Left).Join(rows.AsTable(KeyOf), KeyOf, Pair)));
        Add([new("a", 9000)], []);

        Add([], [new("a", 1), new("a", 20)]);

        Assert.Equal(("a1:", 0), (Results, Stream.Record.Late));
    }

    [Fact]
    public void Operators_ThatHideChangesFromATable_AreRefused()
    {
        var (changes, kept) = (Events.Add<RowChange<Mark>>(), Right.Where(row => !row.IsDeleted));
        Func<object>[] tables =
        [
            () => Timed(kept).SelectAsync(row => Task.FromResult(row)).AsTable(KeyOf),
            () => Right.SelectMany(row => Enumerable.Repeat(row, row.Second)).AsTable(KeyOf),
            () => Right.Join(Left.AsTable(KeyOf), KeyOf, (row, _) => row).AsTable(KeyOf),
            () => changes.Where(change => change.After != null).AsTable(row => row.Key),
            () => changes.Select(change => change.After!).AsTable(KeyOf),
            () => Events.Add<ChangedRegister<int>>().Where(change => change.Exists).AsTable(),
        ];

        Assert.All(
            tables, table => Assert.Contains("hasAllChanges", Assert.Throws<ArgumentException>(table).Message, StringComparison.Ordinal));
    }

    [Fact]
    public void WithTime_AfterAJoin_IsRefused() =>
        Assert.Throws<InvalidOperationException>(() => Timed(Timed(Left).Join(Right.AsTable(KeyOf), KeyOf, (_, row) => row), lateness: 9));

    [Fact]
    public void Tables_ThatWouldBeWrong_AreRefused()
    {
        var (changes, groups) = (Events.Add<RowChange<Mark>>(), Right.CountByKey().Select(count => count.Key));

        Assert.Throws<ArgumentException>(() => changes.AsTable(change => change.After!.Key));
        Assert.Throws<ArgumentException>(() => changes.Concat(changes).AsTable(row => row.Key));
        Assert.Throws<ArgumentException>(() => groups.Concat(Right).AsTable(KeyOf));
        Assert.Throws<InvalidOperationException>(() => Timed(Left).JoinAsOf(Right.AsTable(KeyOf), KeyOf, Pair));
        Assert.Throws<InvalidOperationException>(() => Timed(Left).JoinAsOf(groups.AsTable(KeyOf), KeyOf, Pair));
        Assert.Throws<ArgumentException>(() => Start(groups.Join(Left.AsTable(KeyOf), KeyOf, Pair)));
        Assert.Throws<ArgumentException>(() => Start(groups.Join(groups.AsTable(KeyOf), KeyOf, Pair)));
    }
}
