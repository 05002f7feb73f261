using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Sql;
using Cluster.Streams;

namespace Cluster.Tests.Streams;

/// <summary>Tests how a SQL stream handles types, bad events and event time.</summary>
[Collection(nameof(StreamSilos))]
public sealed class SqlStreamRunTests(StreamSilos silos) : IAsyncDisposable
{
    private const string Columns = "columns = {v: 'VARCHAR', t: 'TIMESTAMP'}";

    private readonly TemporaryFolder _folder = new();
    private readonly string _name = $"s{Guid.NewGuid():N}";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private StreamJob Job => silos.Streams.Get(_name);

    private string Follow => $"follow('{_folder.File("in-*.jsonl")}', {Columns})";

    private string Output => _folder.File("out.jsonl");

    public async ValueTask DisposeAsync()
    {
        await ExecuteAsync($"DROP STREAM IF EXISTS {_name}");
        _folder.Dispose();
    }

    [LongFact]
    public async Task View_RunningAndStopped_HasTheTypesAndValuesOfTheBatchQuery()
    {
        const string Select = """
            SELECT v, sum(v::HUGEINT * 100000000000000000000001) AS huge, sum(v::INT * 1234567890123456789.0123456789) AS exact,
                min(t) AS "it's", max(t::TIMESTAMPTZ) AS zoned, min(v::INT / 0) AS odd, min(v::FLOAT / 10) AS single,
                max(t - TIMESTAMP '2020-01-01') AS span, min({a: [t, NULL], b: .25, c: [v::INT / 0]}) AS nested, min(t::DATE) AS date,
                TIMESTAMPTZ '0044-03-15 (BC) 12:00:00' AS old, TIMESTAMPTZ 'infinity' AS never,
                TIMESTAMP_NS '2020-01-01 00:00:00.123456789' AS fine
            """;
        Append("a", Event("-1", "00:00.000001"), Event("0"), Event("3"), "{}");
        Append("b", Event("3", "59:59.5"));
        await ExecuteAsync($"CREATE STREAM {_name} AS {Select} FROM {Follow} GROUP BY v");
        await StatusAsync(status => status.Events == 5);

        var expected = await RowsAsync($"({Select} FROM {Follow.Replace("follow", "read_json", StringComparison.Ordinal)} GROUP BY v)");
        Assert.Equal(expected, await RowsAsync(_name));
        await Job.StopAsync(Token);
        Assert.Equal(expected, await RowsAsync(_name));
        Assert.Equal(4, (await silos.Streams.ReadViewAsync<JsonElement>(_name, Token)).Count);

        // The sign of a NaN depends on the processor, and a stream does not keep it.
        Task<IReadOnlyList<string>> RowsAsync(string table) => silos.Client.Sql.QueryAsync<string>(
            SqlQuery.FromText($"SELECT replace(r::VARCHAR, '-nan', 'nan') || typeof(r) FROM {table} r ORDER BY 1"), Token);
    }

    [LongestFact]
    public async Task Event_ThatTheQueryFailsOn_HoldsItsFileUntilItIsSkipped()
    {
        Append("a", [.. Enumerable.Range(1, 9000).Select(line => Event(line == 5000 ? "five" : "1"))]);
        await ExecuteAsync($"CREATE STREAM {_name} AS SELECT sum(v::INT) AS value FROM {Follow}");

        var held = await StatusAsync(status => status is { HeldAt: not null, Events: 4999 });
        Assert.Matches(@"in-a\.jsonl.*line 5,?000\b", held.HeldAt!.Place);
        Assert.Contains("'five'", held.HeldAt.Error);
        await silos.ShowsAsync($"stale.{_name}", 4999L);
        await Job.SkipAsync(Token);

        await StatusAsync(status => status is { Events: 9000, SetAside: 1, Filtered: 0 });
        await silos.ShowsAsync(_name, 8999L);
    }

    [LongFact]
    public async Task BadEvents_WithDeadLetters_AreEachSetAsideOnce()
    {
        Append("a", Event("1"), Event("x"), "{broken", Event("2"), Event("skip"), Event("y"), Event("z"), Event("2"), "no JSON");
        await ExecuteAsync(
            $"CREATE STREAM {_name} DEAD LETTERS INTO '{Output}' AS SELECT v::INT AS value FROM {Follow} WHERE v <> 'skip'");

        await StatusAsync(status => status is { Events: 9, SetAside: 5, Filtered: 1 });
        await Job.StopAsync(Token);

        await silos.ShowsAsync(_name, 1, 2, 2);
        Assert.Equal(
            "23679", string.Concat(File.ReadLines(Output).Select(line => JsonSerializer.Deserialize<DeadLetter>(line)!.Place[^1]).Order()));
    }

    [LongFact]
    public async Task Window_ClosesByTheSlowestFile_AndCountsLateEventsAfterARestart()
    {
        Append("a", Event("a", "00:10"), Event("a", "01:10"), Event("a", "09:00"));
        Append("b", Event("b", "00:20"), Event("b", "01:05"));
        await ExecuteAsync($"""
            CREATE STREAM {_name} INTO '{Output}' DEAD LETTERS INTO '{_folder.File("dead.jsonl")}' AS
            SELECT minute(window_start) || ':' || count(*) AS value
            FROM tumble({Follow}, t, INTERVAL 1 MINUTE, lateness => INTERVAL 5 SECOND) GROUP BY window_start
            """);
        await StatusAsync(status => status.Watermark == new DateTime(2024, 3, 1, 12, 1, 0));
        await Job.StopAsync(Token);

        Append("b", Event("b", "00:30"), Event("b", "00:59"), Event("b", "01:00"), "{}", """{"t": "2999-01-01 00:00:00"}""");
        await ExecuteAsync($"ALTER STREAM {_name} START");

        await StatusAsync(status => status is { Events: 10, Late: 2, SetAside: 2 });
        await silos.ShowsAsync(_name, "0:2", "1:3", "9:1");
        await Job.StopAsync(Token);
        Assert.Equal(["""{"value":"0:2"}"""], File.ReadLines(Output));
    }

    [LongestFact]
    public async Task MillionGroups_AfterARestart_SendOnlyTheChangedRow()
    {
        const int Groups = 1_000_000;
        Append("a", [.. Enumerable.Range(0, Groups).Select(key => Event($"{key}"))]);
        await ExecuteAsync($"CREATE STREAM {_name} INTO '{Output}' CHANGES AS op AS SELECT v, count(*) AS n FROM {Follow} GROUP BY v");
        await StatusAsync(status => status.Events == Groups);
        await Job.StopAsync(Token);

        Append("a", Event("7"));
        await ExecuteAsync($"ALTER STREAM {_name} START");
        await StatusAsync(status => status.Events == Groups + 1);

        var totals = SqlQuery.FromText($"SELECT unnest([count(*), sum(n)::BIGINT]) FROM {_name}");
        Assert.Equal([Groups, Groups + 1], await silos.Client.Sql.QueryAsync<long>(totals, Token));
        await Job.StopAsync(Token);
        Assert.Equal(
            ["7 1 -1", "7 2 1"],
            File.ReadLines(Output).Skip(Groups).Select(line => JsonNode.Parse(line)!).Select(row => $"{row["v"]} {row["n"]} {row["op"]}"));
    }

    private static string Event(string value, string time = "00:00") => $$"""{"v": "{{value}}", "t": "2024-03-01 12:{{time}}"}""";

    private void Append(string file, params string[] lines) => File.AppendAllLines(_folder.File($"in-{file}.jsonl"), lines);

    private Task<SqlStatementResult> ExecuteAsync(string statement) => silos.Client.Sql.ExecuteAsync(SqlQuery.FromText(statement), Token);

    private Task<StreamStatus> StatusAsync(Func<StreamStatus, bool> isRight) =>
        Eventually.GivesAsync(() => Job.GetStatusAsync(Token), isRight);
}
