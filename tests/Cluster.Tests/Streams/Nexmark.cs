using Cluster.Data;
using Cluster.Streams;

namespace Cluster.Tests.Streams;

/// <summary>
/// Queries 0 to 8 of the auction benchmark Nexmark, each as a stream, as a pipeline over a file, and in SQL. Streams join only within
/// windows, so queries 3, 4 and 6 take a day, which has all events. Query 6 averages all auctions of a seller, and not the last ten.
/// </summary>
internal static class Nexmark
{
    private const string Winners = "SELECT a.Id, a.Person, a.Class, max(b.Price) AS Price FROM auction a JOIN bid b USING (Id) WHERE "
        + "b.Second BETWEEN a.Second AND a.Second + 30 GROUP BY ALL";

    public static IReadOnlyList<Query> Queries { get; } =
    [
        new(
            events => events.Of("bid").Select(bid => new Row(bid.Id, bid.Person, bid.Price)),
            events => events.Of("bid").Select(bid => new Row(bid.Id, bid.Person, bid.Price)),
            "SELECT Id, Person, Price FROM bid"),
        new(
            events => events.Of("bid").Select(bid => new Row(bid.Id, bid.Person, bid.Price * 908 / 1000)),
            events => events.Of("bid").Select(bid => new Row(bid.Id, bid.Person, bid.Price * 908 / 1000)),
            "SELECT Id, Person, Price * 908 // 1000 FROM bid"),
        new(
            events => events.Of("bid").Where(bid => bid.Id % 7 == 0).Select(bid => new Row(bid.Id, bid.Price, 0)),
            events => events.Of("bid").Where(bid => bid.Id % 7 == 0).Select(bid => new Row(bid.Id, bid.Price, 0)),
            "SELECT Id, Price, 0 FROM bid WHERE Id % 7 = 0"),
        new(
            events => events.Of("auction").Where(a => a.Class == 1).Day()
                .Join(events.Of("person").Where(p => p.Class < 3).Day(), a => a.Person, p => p.Person, (a, p) =>
                    new Row(p.Person, p.Class, a.Id)),
            events => events.Of("auction").Where(a => a.Class == 1).Join(
                events.Of("person").Where(p => p.Class < 3), a => a.Person, p => p.Person, (a, p) => new Row(p.Person, p.Class, a.Id)),
            "SELECT Person, p.Class, a.Id FROM auction a JOIN person p USING (Person) WHERE a.Class = 1 AND p.Class < 3"),
        new(
            events =>
                events.Won().Day().GroupBy(won => won.Class).Select(g => new Row(g.Key, (long)g.Average(won => won.Price), g.Count())),
            events => events.Won().GroupBy(won => won.Class).Select(g => new Row(g.Key, (long)g.Average(won => won.Price), g.Count())),
            $"SELECT Class, sum(Price) // count(*), count(*) FROM ({Winners}) GROUP BY Class"),
        new(
            events => events.Of("bid").SlidingWindow(TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(2)).GroupBy(bid => bid.Id)
                .Select(g => new Row(SecondOf(g.Start), g.Key, g.Count())).Highest(2),
            events => events.Of("bid")
                .SelectMany(bid => Enumerable.Range(0, 5).Select(back => (Start: ((bid.Second / 2) - back) * 2, bid.Id)))
                .CountByKey()
                .Select(bids => new Row(bids.Key.Start, bids.Key.Id, bids.Value)).Highest(),
            "FROM (SELECT (Second // 2 - range) * 2 AS start, Id, count(*) AS bids FROM bid, range(5) GROUP BY ALL) QUALIFY bids = "
                + "max(bids) OVER (PARTITION BY start)"),
        new(
            events =>
                events.Won().Day().GroupBy(won => won.Person).Select(g => new Row(g.Key, (long)g.Average(won => won.Price), g.Count())),
            events => events.Won().GroupBy(won => won.Person).Select(g => new Row(g.Key, (long)g.Average(won => won.Price), g.Count())),
            $"SELECT Person, sum(Price) // count(*), count(*) FROM ({Winners}) GROUP BY Person"),
        new(
            events => events.Of("bid").Select(bid => new Row(bid.Second / 10, bid.Id, bid.Price)).Highest(10),
            events => events.Of("bid").Select(bid => new Row(bid.Second / 10, bid.Id, bid.Price)).Highest(),
            "SELECT Second // 10, Id, Price FROM bid QUALIFY Price = max(Price) OVER (PARTITION BY Second // 10)"),
        new(
            events => events.Of("person").Each(10)
                .Join(events.Of("auction").Each(10), p => p.Person, a => a.Person, (p, _) => new Row(p.Person, p.Second / 10, 0)).Each(10)
                .Distinct(),
            events => events.Of("person")
                .Join(events.Of("auction"), p => (p.Person, p.Second / 10), a => (a.Person, a.Second / 10), (p, _) =>
                    new Row(p.Person, p.Second / 10, 0))
                .Distinct(),
            "SELECT DISTINCT p.Person, p.Second // 10, 0 FROM person p JOIN auction a ON p.Person = a.Person AND p.Second "
                + "// 10 = a.Second // 10"),
    ];

    /// <summary>One person, three auctions and 46 bids in each 50 events, up to three seconds out of order.</summary>
    public static IEnumerable<Event> Generate(int count)
    {
        var (random, people, auctions) = (new Random(1), 0, 0);
        for (var number = 0; number < count; number++)
        {
            var second = (number / 10) + random.Next(4);
            yield return (number % 50) switch
            {
                0 => new Event("person", second, 0, people++, random.Next(5), 0),
                < 4 => new Event("auction", second, auctions++, Recent(people, 4), random.Next(3), 0),
                _ => new Event("bid", second, Recent(auctions, 25), random.Next(people), 0, random.Next(1, 300)),
            };
        }

        int Recent(int all, int last) => random.Next(Math.Max(0, all - last), all);
    }

    public static EventStream<Event> Timed(EventStream<Event> events) =>
        events.WithTime(one => DateTime.UnixEpoch.AddSeconds(one.Second), TimeSpan.FromSeconds(4));

    private static long SecondOf(DateTime time) => (long)(time - DateTime.UnixEpoch).TotalSeconds;

    private static EventStream<Event> Of(this EventStream<Event> events, string kind) => events.Where(one => one.Kind == kind);

    private static Dataset<Event> Of(this Dataset<Event> events, string kind) => events.Where(one => one.Kind == kind);

    private static WindowedStream<T> Each<T>(this EventStream<T> events, int seconds) =>
        events.TumblingWindow(TimeSpan.FromSeconds(seconds));

    private static WindowedStream<T> Day<T>(this EventStream<T> events) => events.TumblingWindow(TimeSpan.FromDays(1));

    /// <summary>Each auction with the highest bid of its 30 seconds.</summary>
    private static EventStream<Event> Won(this EventStream<Event> events) =>
        events.Of("auction").Day().Join(events.Of("bid").Day(), a => a.Id, b => b.Id, (a, b) => (a, b))
            .Where(pair => pair.b.Second - pair.a.Second is >= 0 and <= 30).Day().GroupBy(pair => pair.a)
            .Select(g => g.Key with { Price = g.Max(pair => pair.b.Price) });

    private static Dataset<Event> Won(this Dataset<Event> events) =>
        events.Of("auction").Join(events.Of("bid"), a => a.Id, b => b.Id, (a, b) => (a, b))
            .Where(pair => pair.b.Second - pair.a.Second is >= 0 and <= 30)
            .GroupBy(pair => pair.a)
            .Select(g => g.Key with { Price = g.Max(pair => pair.b.Price) });

    /// <summary>Of the rows with one A, those with the highest C.</summary>
    private static EventStream<Row> Highest(this EventStream<Row> rows, int seconds) =>
        rows.Each(seconds).Join(
            rows.Each(seconds).GroupBy(row => row.A).Select(g => (g.Key, g.Max(row => row.C))).Each(seconds),
            row => (row.A, row.C),
            top => top,
            (row, _) => row);

    private static Dataset<Row> Highest(this Dataset<Row> rows) =>
        rows.Join(rows.GroupBy(row => row.A).Select(g => (g.Key, g.Max(row => row.C))), row => (row.A, row.C), top => top, (row, _) => row);

    /// <summary>
    /// A new person, a new auction, or a bid. <paramref name="Id"/> is the auction's; <paramref name="Class"/> is a person's state or an
    /// auction's category.
    /// </summary>
    internal sealed record Event(string Kind, long Second, long Id, long Person, long Class, long Price);

    internal sealed record Row(long A, long B, long C);

    internal sealed record Query(Func<EventStream<Event>, EventStream<Row>> Stream, Func<Dataset<Event>, Dataset<Row>> Batch, string Sql);
}
