using System.Text.Json;
using Cluster.Streams;
using DuckDB.NET.Data;

namespace Cluster.Tests.Streams.Joins;

/// <summary>Compares self-joins with DuckDB while silos crash. Every third event belongs to the right side.</summary>
public sealed class JoinRefereeTests : JoinTestBase
{
    [LongestTheory]
    [InlineData("JOIN")]
    [InlineData("LEFT JOIN")]
    [InlineData("ASOF JOIN")]
    [InlineData("ASOF LEFT JOIN")]
    public void Join_OfEventsOutOfOrder_EqualsDuckDb(string join)
    {
        var random = new Random(31);
        string?[] keys = ["a", "b", "c", "", null];
        var events = Enumerable.Range(0, 300)
            .Select(i => KeyValuePair.Create(i % 3 == 0, new Mark(keys[random.Next(keys.Length)], (i / 4) + random.Next(5)))).ToList();
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder.File("events.json"), JsonSerializer.Serialize(events));
        using var database = new DuckDBConnection("DataSource=:memory:");
        database.Open();
        using var command = database.CreateCommand();
        command.CommandText = $"""
            WITH e AS (FROM '{folder.File("events.json")}'),
                l AS (SELECT unnest(Value) FROM e WHERE NOT Key), r AS (SELECT unnest(Value) FROM e WHERE Key)
            SELECT list(concat(l.Key, l.Second, ':', r.Second)) FROM l {join} r
            ON l.Key = r.Key AND {(join[0] == 'A' ? "l.Second >= r.Second" : "r.Second - l.Second BETWEEN -1 AND 3")}
            """;

        var results = PipelineTest.Run(all => Joined(join, Side(all, false), Side(all, true)), events, seeds: 6);

        Assert.Equal(((List<string>)command.ExecuteScalar()!).Order(StringComparer.Ordinal), results.Order(StringComparer.Ordinal));
    }

    private static EventStream<Mark> Side(EventStream<KeyValuePair<bool, Mark>> all, bool isRight) =>
        Timed(all.Where(one => one.Key == isRight).Select(one => one.Value), lateness: 4);

    private static EventStream<string> Joined(string join, EventStream<Mark> left, EventStream<Mark> right) => join switch
    {
        "JOIN" => left.Join(right, KeyOf, KeyOf, Seconds(-1), Seconds(3), Pair),
        "LEFT JOIN" => left.LeftJoin(right, KeyOf, KeyOf, Seconds(-1), Seconds(3), Pair),
        "ASOF JOIN" => left.JoinAsOf(right.AsTable(KeyOf, hasAllChanges: true), KeyOf, Pair),
        _ => left.LeftJoinAsOf(right.AsTable(KeyOf, hasAllChanges: true), KeyOf, Pair),
    };
}
