using System.Globalization;
using System.Text.Json;
using Cluster.Silo.Streams.Hosting;
using Cluster.Streams;
using Cluster.Tests.Hosting;
using Cluster.Tests.Sql;
using Cluster.Tests.Sql.Planning;
using Cluster.Tests.Streams.Statements;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Streams.Rows;

/// <summary>Compares filters on the current time with DuckDB's batch result, while the test sets the clock of two silos.</summary>
public sealed class CurrentTimeTests : IAsyncDisposable
{
    private const string LastMinute = "now() - INTERVAL 1 MINUTE";

    private static readonly DateTime Midnight = new(2024, 3, 1, 0, 0, 0, DateTimeKind.Utc);

    /// <summary>Each way to write the comparison. Some orders are before midnight, at which a month begins.</summary>
    private static readonly string[] Conditions =
    [
        $"ts > {LastMinute} AND paid",
        "ago(INTERVAL 1 MINUTE) <= ts::TIMESTAMPTZ AND ts < current_timestamp + INTERVAL 10 SECOND",
        "now() - ts < INTERVAL 90 SECOND",
        "now()::TIMESTAMP BETWEEN ts AND if(paid, TIMESTAMP 'infinity', ts + to_seconds(10 * items))",
        "ts::DATE + items = current_date - 1",
        "ts >= date_trunc('month', now()) AND date_trunc('minute', now() - INTERVAL 10 SECOND) > ts",
    ];

    private static readonly string[] Queries =
    [
        $"SELECT shop, count(*) AS n, max(id) AS last FROM follow() WHERE ts > {LastMinute} GROUP BY ROLLUP (shop)",
        "SELECT o.id, p.id AS next FROM follow() o JOIN follow() p USING (user) "
            + $"WHERE o.id < p.id AND o.ts > {LastMinute} AND p.ts > {LastMinute}",
        $"SELECT name FROM 'shops.csv' WHERE NOT EXISTS (FROM follow() WHERE shop = name AND ts BETWEEN {LastMinute} AND now())",

        // Each new order of a user retracts a row that is waiting, is in the result, or has left it.
        "SELECT user, count(*) AS n FROM follow() GROUP BY user "
            + $"HAVING max(ts) BETWEEN {LastMinute} AND now() UNION ALL SELECT user, -count(*) FROM follow() GROUP BY user "
            + "HAVING min(ts) + INTERVAL 2 MINUTE < now()",
        string.Join(" UNION ALL ", Conditions.Select((condition, i) => $"SELECT {i} AS kind, id FROM follow() WHERE {condition}")),
    ];

    private readonly EmbeddedCluster _cluster = new();
    private readonly Orders _orders = new();
    private readonly SetClock _clock = new();
    private ClusterClient _client = null!;
    private int _rows;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _orders.Dispose();
    }

    [LongestFact]
    public async Task Results_AsTimePasses_EqualOneDuckDb_AndLeaveNoState()
    {
        _clock.Now = Midnight.AddTicks(-TimeSpan.TicksPerMicrosecond);
        var silos = await Task.WhenAll(StartSiloAsync("first"), StartSiloAsync("second"));
        _client = await _cluster.StartClientAsync(client => client.CallTimeout = TimeSpan.FromSeconds(30));
        Append(80);
        var columns = string.Join(", ", _orders.Columns.Select(column => $"'{column.Name}': '{column.Type}'"));
        await Assert.AllAsync(Queries.Index(), query => _client.Sql.RunAsync(
            $"CREATE STREAM s{query.Index} INTO '{SinkOf(query.Index)}' CHANGES AS op AS " + query.Item
                .Replace("follow()", $"follow('{_orders.Folder.File("in.jsonl")}', columns = {{{columns}}})", StringComparison.Ordinal)
                .Replace("shops.csv", _orders.Folder.File("shops.csv"), StringComparison.Ordinal)));
        await CheckAsync(_clock.Now);

        // Times are whole seconds, so these moments are exactly at the bounds of some rows. No event arrives.
        await CheckAsync(Midnight);
        await CheckAsync(Midnight.AddSeconds(130));
        Append(160);
        await CheckAsync(Midnight.AddSeconds(130).AddTicks(TimeSpan.TicksPerMicrosecond));

        // The other silo loads the state, with rows that have become due.
        var leaving = _cluster.StopAsync(silos[0]);
        _clock.Now = Midnight.AddSeconds(300);
        Append(Orders.Count);
        await leaving;
        await CheckAsync(_clock.Now);
        await CheckAsync(Midnight.AddDays(1));

        // What remains marks the stream as started, or is the grand total: its seed, its result and its row in the view.
        foreach (var (stream, entries) in new[] { ("s0", 4), ("s1", 1) })
            await Eventually.GivesAsync(() => StatusAsync(stream), status => status.Stages is [_, var state] && state.Entries == entries);
    }

    private Task<IHost> StartSiloAsync(string name) => _cluster.StartSiloAsync(
        name,
        silo => silo.Services.AddSingleton(services => ActivatorUtilities.CreateInstance<StreamServices>(services, _clock)),
        new() { ["Cluster:Sql:Worker"] = QueryFiles.Worker, ["Cluster:Sql:Queries"] = "1" });

    private string SinkOf(int stream) => _orders.Folder.File($"s{stream}.jsonl");

    private Task<StreamStatus> StatusAsync(string stream) => _client.Streams.Get(stream).GetStatusAsync(Token);

    private void Append(int upTo)
    {
        var lines = _orders.Lines($"SELECT to_json(o) FROM orders o WHERE id >= {_rows} AND id < {upTo}");
        File.AppendAllLines(_orders.Folder.File("in.jsonl"), lines);
        _rows = upTo;
    }

    private async Task CheckAsync(DateTime now)
    {
        _clock.Now = now;
        var literal = string.Create(CultureInfo.InvariantCulture, $"TIMESTAMPTZ '{now:O}'");
        foreach (var (i, query) in Queries.Index())
        {
            var batch = Orders.Batch(query, _rows).Replace("now()", literal).Replace("current_timestamp", literal)
                .Replace("current_date", $"({literal})::DATE").Replace("ago(", $"({literal} - ");
            var expected = string.Join('\n', _orders.Lines($"SELECT to_json(r) FROM ({batch}) r"));
            await Eventually.GivesAsync(
                async () => string.Join('\n', (await _client.Streams.ReadViewAsync<JsonElement>($"s{i}", Token))
                    .Select(row => row.GetRawText()).Order(StringComparer.Ordinal)),
                view => view == expected);
            await Eventually.GivesAsync(() => Task.FromResult(string.Join('\n', SinkChanges.Apply(SinkOf(i)))), sink => sink == expected);
        }
    }

    /// <summary>The time of day stands still, while timers run.</summary>
    private sealed class SetClock : TimeProvider
    {
        public DateTime Now { get; set; }

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
