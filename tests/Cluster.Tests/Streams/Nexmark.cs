using System.Text.RegularExpressions;
using Cluster.Data;
using Cluster.Streams;

namespace Cluster.Tests.Streams;

/// <summary>
/// The queries of the auction benchmark Nexmark, each as a stream and in SQL, and some as pipelines over a file. docs/streams/nexmark.md
/// says how they differ from the originals.
/// </summary>
internal static partial class Nexmark
{
    private const string Winners = "SELECT a.Id, a.Person, a.Class, a.Second, max(b.Price) AS Price FROM auction a JOIN bid b USING (Id) "
        + "WHERE b.Second BETWEEN a.Second AND a.Second + 30 GROUP BY ALL";

    private const int EventsAtOnce = 200;
    private static readonly TimeSpan Year = TimeSpan.FromDays(365);
    private static readonly string[] Channels = ["Apple", "Google", "Facebook", "Baidu", "Other"];

    /// <summary>The queries by their numbers.</summary>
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
            events => events.Of("auction").Where(a => a.Class == 1)
                .Join(events.Of("person").Where(p => p.Class < 3), a => a.Person, p => p.Person, -Year, Year, (a, p) =>
                    new Row(p.Person, p.Class, a.Id)),
            events => events.Of("auction").Where(a => a.Class == 1).Join(
                events.Of("person").Where(p => p.Class < 3), a => a.Person, p => p.Person, (a, p) => new Row(p.Person, p.Class, a.Id)),
            "SELECT Person, p.Class, a.Id FROM auction a JOIN person p USING (Person) WHERE a.Class = 1 AND p.Class < 3"),
        new(
            events => events.Won().GroupBy(won => won.Class).Select(g => new Row(g.Key, (long)g.Average(won => won.Price), g.Count())),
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
            events => events.Won().Top(3, by: won => (won.Second, won.Id), per: won => won.Person).GroupBy(won => won.Person)
                .Select(g => new Row(g.Key, (long)g.Average(won => won.Price), g.Count())),
            null,
            $"SELECT Person, sum(Price) // count(*), count(*) FROM (FROM ({Winners}) "
                + "QUALIFY row_number() OVER (PARTITION BY Person ORDER BY Second DESC, Id DESC) <= 3) GROUP BY Person"),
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
        new(
            events => events.Offers().Top(1, by: one => (one.Bid.Price, -one.Bid.Second, one.Bid.Person), per: one => one.Auction.Id)
                .Select(one => new Row(one.Auction.Id, one.Bid.Person, one.Bid.Price)),
            null,
            "SELECT Id, b.Person, b.Price FROM auction a JOIN bid b USING (Id) WHERE b.Second BETWEEN a.Second AND a.Second + 30 "
                + "QUALIFY row_number() OVER (PARTITION BY Id ORDER BY b.Price DESC, b.Second, b.Person DESC) = 1"),
        new(
            events => events.Of("bid").Select(
                bid => new Row(bid.Id, bid.Person, bid.Price, $"{DateTime.UnixEpoch.AddSeconds(bid.Second):u}"[..16])),
            null,
            "SELECT Id, Person, Price, strftime(epoch_ms(Second * 1000), '%Y-%m-%d %H:%M') FROM bid"),
        new(
            events => events.Of("bid").SessionWindow(TimeSpan.FromSeconds(3)).GroupBy(bid => bid.Person)
                .Select(g => new Row(g.Key, g.Count(), SecondOf(g.Start), $"{SecondOf(g.End)}")),
            null,
            "SELECT Person, count(*), min(Second), max(Second) + 3 FROM (SELECT *, sum(begins) OVER (PARTITION BY Person ORDER BY Second) "
                + "AS visit FROM (SELECT *, (Second - lag(Second, 1, -9) OVER (PARTITION BY Person ORDER BY Second) >= 3)::INT AS begins "
                + "FROM bid)) GROUP BY Person, visit"),
        new(
            events => events.Of("bid").WithTime(_ => DateTime.UtcNow, TimeSpan.FromHours(1), Idleness.Never).Select(bid => bid.Person)
                .Each(10).CountByKey()
                .TumblingWindow(1000 * Year).GroupBy(bids => bids.Key).Select(g => new Row(g.Key, g.Sum(bids => bids.Value), 0)),
            null,
            "SELECT Person, count(*), 0 FROM bid GROUP BY Person"),
        new(
            events => events.Of("bid").JoinAsOf(
                events.Of("side").AsTable(side => side.Id, hasAllChanges: true), bid => bid.Id % 10,
                (bid, side) => new Row(bid.Id, bid.Price, side.Class)),
            null,
            "SELECT b.Id, b.Price, s.Class FROM bid b JOIN side s ON s.Id = b.Id % 10"),
        new(
            events => events.Of("bid").Where(bid => bid.Price * 0.908m is > 50 and < 250).Select(bid => new Row(
                bid.Id, bid.Price * 908 / 1000, bid.Url.Count(letter => letter == 'c'),
                (bid.Second / 3600 % 24) switch { 7 or 19 => "other", > 7 and < 19 => "day", _ => "night" })),
            null,
            "SELECT Id, Price * 908 // 1000, len(Url) - len(replace(Url, 'c', '')), if(h BETWEEN 8 AND 18, 'day', "
                + "if(h <= 6 OR h >= 20, 'night', 'other')) FROM (SELECT *, Second // 3600 % 24 AS h FROM bid) "
                + "WHERE Price * 0.908 > 50 AND Price * 0.908 < 250"),
        new(events => events.Of("bid").Select(bid => bid with { Channel = "all" }).Daily(), null, Daily("'all'")),
        new(events => events.Of("bid").Daily(), null, Daily("Channel")),
        new(
            events => events.Of("bid").GroupBy(bid => (bid.Id, Day: bid.Second / 86400)).Select(g => new Row(
                g.Key.Id, g.Key.Day, g.Count(),
                $"{g.Count(bid => bid.Price < 100)} {g.Count(bid => bid.Price / 100 == 1)} {g.Count(bid => bid.Price >= 200)} "
                    + $"{g.Min(bid => bid.Price)} {g.Max(bid => bid.Price)} {(long)g.Average(bid => bid.Price)} "
                    + $"{g.Sum(bid => bid.Price)}")),
            null,
            $"SELECT Id, Second // 86400, {Counts("*")}, min(Price), max(Price), sum(Price) // count(*), sum(Price) FROM bid GROUP BY ALL"),
        new(
            events => events.Of("bid").Top(1, by: bid => (bid.Second, bid.Price), per: bid => (bid.Person, bid.Id))
                .Select(bid => new Row(bid.Id, bid.Person, bid.Price)),
            null,
            "SELECT Id, Person, Price FROM bid QUALIFY row_number() OVER (PARTITION BY Person, Id ORDER BY Second DESC, Price DESC) = 1"),
        new(
            events => events.Of("bid").Top(10, by: bid => bid.Price, per: bid => bid.Id, (bid, rank) => new Row(bid.Id, bid.Price, rank)),
            null,
            "SELECT Id, Price, row_number() OVER (PARTITION BY Id ORDER BY Price DESC) AS place FROM bid QUALIFY place <= 10"),
        new(
            events => events.Of("bid").Join(
                events.Of("auction").Where(a => a.Class == 1), b => b.Id, a => a.Id, -Year, Year,
                (b, a) => new Row(b.Id, b.Price, a.Person)),
            null,
            "SELECT Id, b.Price, a.Person FROM bid b JOIN auction a USING (Id) WHERE a.Class = 1"),
        new(
            events => events.Of("bid").Select(bid => new Row(bid.Id, bid.Person, bid.Price, ChannelOf(bid)))
                .Where(row => row.Rest.Length > 0),
            null,
            "SELECT Id, Person, Price, coalesce((list_position(['apple', 'google', 'facebook', 'baidu'], lower(Channel)) - 1)::TEXT, "
                + "split_part(Url, 'channel_id=', 2)) AS found FROM bid WHERE found <> ''"),
        new(
            events => events.Of("bid").Select(bid => new Row(bid.Id, bid.Person, bid.Price, string.Join(' ', bid.Url.Split('/')[3..6]))),
            null,
            "SELECT Id, Person, Price, split_part(Url, '/', 4), split_part(Url, '/', 5), split_part(Url, '/', 6) FROM bid"),
    ];

    /// <summary>
    /// A side table, and then one person, three auctions and 46 bids in each 50 events, up to three seconds out of order. Pauses of seven
    /// hours spread them over two days.
    /// </summary>
    public static IEnumerable<Event> Generate(int count)
    {
        var (random, people, auctions) = (new Random(1), 0, 0);
        for (var key = 0; key < 8; key++)
            yield return new Event("side", 0, key, 0, random.Next(100), 0);

        for (var number = 0; number < count; number++)
        {
            var second = (number / EventsAtOnce * 7 * 3600) + (number / 10) + random.Next(4);
            yield return (number % 50) switch
            {
                0 => new Event("person", second, 0, people++, random.Next(5), 0),
                < 4 => new Event("auction", second, auctions++, Recent(people, 4), random.Next(3), 0),
                _ => new Event(
                    "bid", second, Recent(auctions, 25), random.Next(people), 0, random.Next(1, 300), Channels[random.Next(5)],
                    $"https://example.org/{number:x}/{second:x}/{people:x}/item?{(number % 2 == 0 ? "page" : "channel_id")}={number}"),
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

    [GeneratedRegex(@"(?<=[?&]channel_id=)\w+")]
    private static partial Regex ChannelId();

    private static string ChannelOf(Event bid) =>
        Array.IndexOf(Channels, bid.Channel) is < 4 and var known ? $"{known}" : ChannelId().Match(bid.Url).Value;

    /// <summary>A count over all bids, and one for each of three bands of prices.</summary>
    private static string Counts(string what) =>
        $"count({what}), {string.Join(", ", Enumerable.Range(0, 3).Select(band => $"count({what}) FILTER (Price // 100 = {band})"))}";

    private static string Daily(string channel) => $"SELECT Second // 86400, max(Second // 60), {Counts("*")}, "
        + $"{Counts("DISTINCT Person")}, {Counts("DISTINCT Id")}, {channel} FROM bid GROUP BY ALL";

    /// <summary>Columns 0 to 3 count different bidders as <see cref="Counts"/> does, and 4 to 7 different auctions.</summary>
    private static EventStream<Row> Daily(this EventStream<Event> bids) => bids
        .SelectMany(bid => new[] { 0, 1 + (bid.Price / 100), 4, 5 + (bid.Price / 100) }.Select(column => (Bid: bid, Column: column)))
        .GroupBy(one => (Day: one.Bid.Second / 86400, one.Bid.Channel, one.Column, one.Column < 4 ? one.Bid.Person : one.Bid.Id))
        .Select(g => (g.Key.Day, g.Key.Channel, g.Key.Column, Bids: g.Count(), Minute: g.Max(one => one.Bid.Second / 60)))
        .GroupBy(one => (one.Day, one.Channel))
        .Select(g => new Row(
            g.Key.Day, g.Max(one => one.Minute), g.Sum(one => one.Column == 0 ? one.Bids : 0),
            $"{g.Sum(one => one.Column == 1 ? one.Bids : 0)} {g.Sum(one => one.Column == 2 ? one.Bids : 0)} "
                + $"{g.Sum(one => one.Column == 3 ? one.Bids : 0)} {g.Count(one => one.Column == 0)} {g.Count(one => one.Column == 1)} "
                + $"{g.Count(one => one.Column == 2)} {g.Count(one => one.Column == 3)} {g.Count(one => one.Column == 4)} "
                + $"{g.Count(one => one.Column == 5)} {g.Count(one => one.Column == 6)} {g.Count(one => one.Column == 7)} "
                + g.Key.Channel));

    private static EventStream<(Event Auction, Event Bid)> Offers(this EventStream<Event> events) =>
        events.Of("auction").Join(events.Of("bid"), a => a.Id, b => b.Id, TimeSpan.Zero, TimeSpan.FromSeconds(30), (a, b) => (a, b));

    /// <summary>Each auction with the highest bid of its 30 seconds.</summary>
    private static EventStream<Event> Won(this EventStream<Event> events) =>
        events.Offers().GroupBy(one => one.Auction).Select(g => g.Key with { Price = g.Max(one => one.Bid.Price) });

    private static Dataset<Event> Won(this Dataset<Event> events) =>
        events.Of("auction").Join(events.Of("bid"), a => a.Id, b => b.Id, (a, b) => (a, b))
            .Where(pair => pair.b.Second - pair.a.Second is >= 0 and <= 30)
            .GroupBy(pair => pair.a)
            .Select(g => g.Key with { Price = g.Max(pair => pair.b.Price) });

    /// <summary>Keeps the rows with the highest C for each A.</summary>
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
    internal sealed record Event(
        string Kind, long Second, long Id, long Person, long Class, long Price, string Channel = "", string Url = "");

    /// <summary>Three numeric columns. Any further columns are joined with spaces.</summary>
    internal sealed record Row(long A, long B, long C, string Rest = "");

    internal sealed record Query(Func<EventStream<Event>, EventStream<Row>> Stream, Func<Dataset<Event>, Dataset<Row>>? Batch, string Sql);
}
