using System.Text.Json;
using Cluster.Silo.Streams.Inputs;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Silo.Streams.Outputs;
using Cluster.Streams;
using Cluster.Tests.Streams.Outputs;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Tests.Streams.Inputs;

/// <summary>Enums, arrays, composite types and JSON.</summary>
public sealed partial class PostgresChangeTests
{
    private const string Types = """
        CREATE TYPE #_state AS ENUM ('in_progress', 'done', 'lost'); CREATE DOMAIN #_zip AS int;
        CREATE TYPE #_place AS (zip #_zip, "street name" text, states #_state[]);
        """;

    private enum Progress
    {
        InProgress,
        Done,
    }

    [LongFact]
    public async Task NestedValues_AreReadByBothSources_AndWrittenBackUnchanged()
    {
        await RunAsync($$"""
            {{Types}}
            CREATE TABLE # (id serial PRIMARY KEY, state #_state, labels #_state[], numbers int[], nothing int[], home #_place,
              visits #_place[], doc jsonb, during tstzrange, tags text[], prices numeric[], blobs bytea[], spans interval[], host inet);
            {{Full}} CREATE TABLE #_copy (LIKE #);
            INSERT INTO # VALUES (DEFAULT, 'in_progress', '{done,lost}', '{1,NULL,3}', '{}', ROW(7, 'a "b", (c)\', '{in_progress}'),
              ARRAY[ROW(NULL, NULL, NULL), NULL, ROW(1, '', '{}')]::#_place[], '{"StreetName": "x", "Zip": 2, "States": ["Done"]}',
              '[2026-01-01 01:00+01,)', ARRAY['NULL', NULL, '', '{"\,} '], '{1.10}', ARRAY['\x00ff'::bytea], '{1 hour}', '10.0.0.1');
            INSERT INTO # DEFAULT VALUES
            """);
        var database = $"{As("postgres")};Timezone=Asia/Kolkata;Options='-c DateStyle=SQL,DMY'";
        await using var rows = new SourceRun<Nested>(() =>
            new PostgresRowSource<Nested>(new(database, _table), Configuration, NullLogger<PostgresRowSource<Nested>>.Instance));
        await using var run = Replay<Nested>(database);
        await run.CatchUpAsync();
        var read = await rows.ReadAsync();
        await new PostgresSink<Nested>(new(database, $"{_table}_copy"), new StreamOutput(_table, 0), Configuration).PublishAsync(1, read);
        Assert.Equal(await QueryAsync($"SELECT t::text FROM {_table} t"), await QueryAsync($"SELECT t::text FROM {_table}_copy t"));
        await RunAsync("DELETE FROM #");
        await run.ReadSomeAsync();

        var expected = new Nested(
            1, Progress.InProgress, ["done", "lost"], [1, null, 3], [], new("a \"b\", (c)\\", 7, [Progress.InProgress]),
            [new(null, null, null), null, new("", 1, [])], new("x", 2, [Progress.Done]), "[\"2026-01-01 00:00:00+00\",)",
            ["NULL", null, "", "{\"\\,} "], [1.10m], [[0, 255]], [TimeSpan.FromHours(1)], "10.0.0.1");
        Assert.Equal(JsonSerializer.Serialize(expected), JsonSerializer.Serialize(read[0]));
        Assert.Equal([.. read, .. read], run.Changes.Select(change => change.After ?? change.Before));
    }

    [LongFact]
    public async Task NestedValues_ThatDoNotFit_AreBadRows_ThatNameTheirColumn()
    {
        await RunAsync($$$"""
            {{{Types}}} CREATE TABLE # (id int PRIMARY KEY, state #_state, numbers int[], doc jsonb, spans interval[], n text); {{{Full}}}
            INSERT INTO # (id, state) VALUES (1, 'lost'); INSERT INTO # (id, numbers) VALUES (2, '{{1},{2}}'), (3, '{NULL}');
            INSERT INTO # (id, doc) VALUES (4, '[]'); INSERT INTO # (id, spans) VALUES (5, '{1 month,1 day}');
            INSERT INTO # (id, n) VALUES (6, '1'), (7, NULL)
            """);
        await using var run = Replay<Narrow>();

        foreach (var reason in (string[])["state: ", "numbers: the array has 2", "numbers: the value is NULL", "doc: ", "spans: ", "n: "])
        {
            var error = (await run.ReadToBadAsync()).Error;
            Assert.Contains(reason, error, StringComparison.Ordinal);
            Assert.DoesNotContain("query", error, StringComparison.Ordinal);
            run.Reader!.PassBad();
        }

        await run.CatchUpAsync();
        Assert.Equal(7, Assert.Single(run.Rows).Id);
    }

    [LongTheory]
    [InlineData("ALTER TYPE #_place ADD ATTRIBUTE floor int")]
    [InlineData("ALTER TYPE #_state RENAME VALUE 'done' TO 'over'")]
    public async Task NestedType_ThatIsAltered_IsAGap(string statement)
    {
        await using var run = await StartAsync($"{Plain} {Types} ALTER TABLE # ALTER name TYPE #_place USING '(1,a,{{done}})'");

        await RunAsync($"UPDATE # SET n = 2; {statement}");

        await AssertGapAsync(run, "composite type");
    }

    [LongFact]
    public async Task Rows_ThatAnEarlierReleaseSkipped_AreAGap_OnlyIfTheyMayFitNow()
    {
        await using var run = await StartAsync(Plain);
        await RestoreSkippedAsync(run);
        await AssertEqualsTableAsync(run);
        await run.StopAsync();

        await using var ranges = await StartAsync("ALTER TABLE # ALTER name TYPE int4range USING NULL");
        await RestoreSkippedAsync(ranges);

        Assert.Contains("row type", (await ranges.ReadToBadAsync()).Error, StringComparison.Ordinal);

        static async Task RestoreSkippedAsync(ChangeReplay<Item> replay)
        {
            var at = LogPosition.Parse(replay.Reader!.Position);
            await replay.StopAsync();
            replay.Restore((at with { RejectedBy = ReplicatedTable.Hash(["System.Int32", "System.Int32", "System.String"]) }).Write());
        }
    }

    [LongFact]
    public void JsonFields_OfNestedRecords_SayWhichAreRequired()
    {
        var documents = new PostgresType("jsonb[]", 'A', new("jsonb", 'U', null, [], []), [], []);

        Assert.Equal(
            ["Doc?", "States?", "StreetName?", "Zip?", "Id", "N?", "Numbers?", "Spans?", "State?"],
            ValueReader.Of("v", documents, typeof(Narrow[])).JsonFields);
    }

    private sealed record Place(string? StreetName, int? Zip, Progress[]? States);

    private sealed record Narrow(int Id, Progress? State, int[]? Numbers, Place? Doc, TimeSpan[]? Spans, int? N);

    private sealed record Nested(
        int Id, Progress? State, string[]? Labels, int?[]? Numbers, int?[]? Nothing, Place? Home, List<Place?>? Visits, Place? Doc,
        string? During, string?[]? Tags, IReadOnlyList<decimal>? Prices, byte[][]? Blobs, TimeSpan[]? Spans, string? Host)
    {
        public bool Equals(Nested? other) => JsonSerializer.Serialize(this) == JsonSerializer.Serialize(other);

        public override int GetHashCode() => Id;
    }
}
