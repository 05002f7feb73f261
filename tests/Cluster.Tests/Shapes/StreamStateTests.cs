using Cluster.Streams;
using Cluster.Streams.Protocol;
using Cluster.Streams.Testing;
using Cluster.Tests.Streams;

namespace Cluster.Tests.Shapes;

/// <summary>Tests type changes in each operator's state. The reference is the new build, run alone over the same events.</summary>
public sealed class StreamStateTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly string[] RowPlaces = ["state", "waiting", "window join", "interval join", "table", "top", "late"];
    private static readonly string[] KeyPlaces = ["group", "count", "distinct", "process key", "join key", "partition"];

    private delegate EventStream<string> Build(EventStream<int> seconds);

    [LongestTheory]
    [MemberData(nameof(TypeChanges.Names), MemberType = typeof(TypeChanges))]
    public void State_UnderTheNextBuild_IsCarriedOverOrRefused(string name) => Assert.All(
        name.EndsWith("collections", StringComparison.Ordinal) ? RowPlaces : [.. RowPlaces, .. KeyPlaces],
        place => TypeChanges.Get(name).Run(this, nameof(Upgrade), place));

    [LongFact]
    public void Keys_ThroughSeveralBuilds_KeepTheirValuesApart()
    {
        var run = new Run(Counts((Phase.Paid, new Pay(1, 2))));
        run.Add(1);
        Assert.Null(run.Upgrade(Counts(
            (PhaseWithHeld.Paid, new PayInCurrency(1, "EUR", 2)), (PhaseWithHeld.Held, new PayInCurrency(1, "USD", 2)))));
        run.Add(2);
        Assert.Null(run.Upgrade(Counts(
            (PhaseTurned.Paid, new PayInDollars(2, 1, "EUR")), (PhaseTurned.Held, new PayInDollars(2, 1)),
            (PhaseTurned.Lost, new PayInDollars(2, 1, "EUR", Fee: 8)))));

        Assert.Equal(
            [
                "[(Held, PayInDollars { Tax = 2, Net = 1, Currency = USD, Fee = 7 }), 2]",
                "[(Lost, PayInDollars { Tax = 2, Net = 1, Currency = EUR, Fee = 8 }), 1]",
                "[(Paid, PayInDollars { Tax = 2, Net = 1, Currency = EUR, Fee = 7 }), 3]",
            ],
            run.Add(3));
    }

    [LongestFact]
    public void Struct_WithANewMember_IsCarriedOverAsAStateButNotAsAKey()
    {
        Upgrade<Tally, WeighedTally>(new(new Tally(2), typeof(WeighedTally), new WeighedTally(5, 2), null), "state");
        Upgrade<Tally?, WeighedTally?>(new(new Tally(2), typeof(WeighedTally?), new WeighedTally(5, 2), null), "count");
        Upgrade<Tally, WeighedTally>(new(new Tally(2), typeof(WeighedTally), null, "is a struct and has the new member Weight"), "count");
    }

    [LongTheory]
    [InlineData("max")]
    [InlineData("rank")]
    public void Enum_ThatOrdersTheState_MustKeepItsNumbers(string place) =>
        Upgrade<Phase, PhaseWithHeld>(new(Phase.Paid, typeof(PhaseWithHeld), null, "Paid has another number"), place);

    [LongFact]
    public void DerivedRecord_InAnAggregate_IsRefusedByName()
    {
        var events = new SimulatedEvents();
        var greatest = events.Add<int>(Enumerable.Range(1, 2).ToList()).GroupBy(_ => 0)
            .Select(group => $"{group.Max(corners => corners == 1 ? new Outline(1) : new Ring<int>(corners, 0))}");
        var letters = EventStream<DeadLetter>.OutputOf(new SimulatedSink<DeadLetter>(), new([], []));

        new SteppedStream(events, SteppedStream.Output(greatest), letters).Run();

        Assert.Contains("Ring<int>", Assert.Single(events.ResultsOf<DeadLetter>(1)).Error, StringComparison.Ordinal);
    }

    [LongFact]
    public void DerivedList_WithoutFields_IsStoredAsItsItems() =>
        Assert.Equal(["4"], new Run(seconds => seconds.Select(List<int> (second) => new Numbers { second }).KeyBy(_ => 0)
            .Process<int, string>((numbers, key) => key.Emit($"{numbers[0]}"))).Add(4));

    [LongFact]
    public void Tuple_WithSwappedNames_IsRefused()
    {
        Upgrade<Bounds, BoundsTurned>(new(new Bounds((1, 2)), typeof(BoundsTurned), null, "Range.Low has moved"), "count");
        var run = new Run(seconds => seconds.KeyBy(_ => (0, 0)).Process<(int Count, int Sum), string>((_, key) => key.State = (1, 5)));
        run.Add(1);

        var refusal = run.Upgrade(seconds => seconds.KeyBy(_ => (0, 0)).Process<(int Sum, int Count), string>((_, key) => key.Emit("")));
        Assert.Null(run.Upgrade(
            seconds => seconds.KeyBy(_ => (0, 0)).Process<(int Count, int Total), string>((_, key) => key.Emit($"{key.State.Total}"))));

        Assert.Contains("tuple element Count has moved", refusal, StringComparison.Ordinal);
        Assert.Equal(["5"], run.Add(2));
    }

    [LongFact]
    public void NamedOperators_ThatLookAlike_KeepTheirOwnState()
    {
        var run = new Run(seconds => Sums(seconds, 1).Concat(Sums(seconds, 10)));
        run.Add(1);
        Assert.Contains("Named", run.Upgrade(seconds => Sums(seconds, 2).Concat(Sums(seconds, 20))), StringComparison.Ordinal);
        Assert.Null(run.Upgrade(seconds => Sums(seconds, 1).Named("a").Concat(Sums(seconds, 10).Named("b"))));
        Assert.NotNull(run.Upgrade(seconds => Sums(seconds, 1).Named("a").Concat(Sums(seconds, 10).Named("c"))));
        Assert.Throws<ArgumentException>(() => run.Upgrade(seconds => Sums(seconds, 1).Named("a").Concat(Sums(seconds, 2).Named("a"))));
        Assert.Throws<InvalidOperationException>(() => run.Upgrade(seconds => Sums(seconds.Named("a"), 1)));

        Assert.Null(run.Upgrade(seconds => Sums(seconds, 1).Named("b")
            .Concat(seconds.KeyBy(second => second / 1000).Process<int, string>((_, key) => key.Emit($"a={key.State}")).Named("a"))));

        Assert.Equal(["11", "a=1"], run.Add(2));

        static EventStream<string> Sums(EventStream<int> seconds, int step) =>
            seconds.KeyBy(_ => 0).Process<int, int>((_, key) => key.Emit(key.State += step)).Select(sum => $"{sum}");
    }

    [LongFact]
    public void Plan_OfABuildThatWasNeverDescribed_IsContinuedWithAWarning()
    {
        var (old, next) = (PlanOf(Counts(Phase.Paid)), PlanOf(Counts(PhaseWithHeld.Paid)));
        var bare = old with { Pieces = [.. old.Pieces.Select(piece => piece with { Shapes = null, Frame = null, KeyCode = null })] };

        Assert.Contains("enum members", new PlanChange(bare, next).Apply(new()).Plan.Warning, StringComparison.Ordinal);
    }

    [LongFact]
    public void Plan_WithAnEarlierLayout_IsStillItsBuild()
    {
        var next = PlanOf(Counts(PhaseWithHeld.Paid));

        var (stored, _) = new PlanChange(PlanOf(Counts(Phase.Paid)), next).Apply(new());

        Assert.Contains(stored.Pieces, piece => piece.Layouts is not null);
        Assert.True(stored.IsSameBuild(next));
        Assert.Equal(next.Pieces, new PlanChange(next, next).Apply(new()).Plan.Pieces);
    }

    private static StreamPlan PlanOf(Build build) =>
        ClusterStreams.PlanOf("plan", [SteppedStream.Output(build(new SimulatedEvents().Add<int>()))], out _);

    private static Build Counts<T>(params T[] keys) => seconds => seconds.SelectMany(_ => keys).CountByKey().Select(count => $"{count}");

    private static void Upgrade<TOld, TNew>(TypeChange change, string place)
    {
        Build old = seconds => Pipeline(place, seconds, (TOld)change.Old);
        Build next = seconds => Pipeline(place, seconds, change.Carried is TNew carried ? carried : default!);
        var (run, referee) = (new Run(old), new Run(change.Carried is null ? old : next));
        run.Add(200, 1);
        referee.Add(200, 1);

        change.Verify(change.Carried, run.Upgrade(next));

        var expected = referee.Add(201, 9000);
        Assert.NotEmpty(expected);
        Assert.Equal(expected, run.Add(201, 9000));
    }

    private static string Text<T>(T value) => TypeChange.TextOf(value);

    private static EventStream<string> Pipeline<T>(string place, EventStream<int> seconds, T value)
    {
        var events = seconds.Select(second => (Second: second, Value: value));
        var timed = events.WithTime(item => DateTime.UnixEpoch.AddSeconds(item.Second), Minute, Idleness.Never);
        var (values, windows) = (events.Select(item => item.Value), timed.Select(item => item.Value).TumblingWindow(Minute));
        return place switch
        {
#pragma warning disable CS8714 // No test uses a nullable state.
            "state" => events.KeyBy(_ => 0).Process<T, string>((item, key) =>
                key.Emit($"{item.Second} {Text(key.IsNew ? key.State = item.Value : key.State)}")),
#pragma warning restore CS8714
            "waiting" => timed.KeyBy(_ => 0).Process<int, string>((item, key) => key.Emit(Text(item))),
            "window join" => windows.Join(windows, _ => 0, _ => 0, (left, right) => Text((left, right))),
            "interval join" => timed.Join(timed, _ => 0, _ => 0, -Minute, Minute, (left, right) => Text((left, right))),
            "table" => timed.JoinAsOf(timed.AsTable(row => row.Second), _ => 200, (item, row) => Text((item, row))),
            "top" => windows.Top(5, _ => 0).Select(Text),
            "late" => timed.SessionWindow(Minute).GroupBy(_ => 0).Select(group => $"{group.Count()}")
                .Concat(timed.SessionWindow(Minute).Late().Select(Text)),
            "group" => values.GroupBy(key => key).Select(group => $"{group.Count()} {Text(group.Key)}"),
            "count" => values.CountByKey().Select(Text),
            "distinct" => windows.Distinct().Select(Text),
            "process key" => values.KeyBy(key => key).Process<int, string>((_, key) => key.Emit(Text((key.Key, ++key.State)))),
            "join key" => timed.Join(timed, a => a.Value, b => b.Value, -Minute, Minute, (a, b) => $"{a.Second} {b.Second}"),
            "partition" => windows.Top(1, _ => 0, key => key).Select(Text),
            "rank" => windows.Top(1, rank => rank).Select(Text),
            _ => values.GroupBy(_ => 0).Select(group => $"{group.Count()} {Text(group.Max(item => item))}"),
        };
    }

    private readonly record struct Tally(int Count);

    private readonly record struct WeighedTally(int Weight = 5, int Count = 0);

    private sealed class Numbers : List<int>;

    private sealed class Run
    {
        private readonly SimulatedEvents _events = new();
        private readonly List<int> _seconds = [];

        // Holds the watermark back until the last event, so that windows stay open and late events stay stored.
        private readonly List<int> _slow = [];
        private readonly EventStream<int> _source;
        private readonly SteppedStream _stream;

        public Run(Build build)
        {
            _source = _events.Add<int>(_seconds, _slow);
            _stream = new(_events, SteppedStream.Output(build(_source)));
        }

        public string? Upgrade(Build build) => _stream.Upgrade(SteppedStream.Output(build(_source)));

        /// <summary>Adds events, and returns the new results.</summary>
        public List<string> Add(params int[] seconds)
        {
            var before = _events.ResultsOf<string>(0);
            _seconds.AddRange(seconds);
            _slow.AddRange(seconds.Where(second => second >= 9000));
            _stream.Run(5, seconds: 0);
            return [.. _events.ResultsOf<string>(0).Where(result => !before.Contains(result)).Order(StringComparer.Ordinal)];
        }
    }
}
