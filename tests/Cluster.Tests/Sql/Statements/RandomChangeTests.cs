using System.Collections.Concurrent;
using Cluster.Silo;
using Cluster.Sql;
using Cluster.Tests.Locks;
using DuckDB.NET.Data;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using static Cluster.Tests.Sql.Statements.SqlSteps;

namespace Cluster.Tests.Sql.Statements;

/// <summary>Concurrent random statements give what DuckDB's own DELETE, UPDATE and MERGE give in the order of their versions.</summary>
public sealed class RandomChangeTests
{
    private const string Digest = "SELECT md5(string_agg([id, p, n]::VARCHAR || concat(s), ';' ORDER BY id, p, n, s)) FROM t";

    [LongestFact]
    public Task Statements_BesideAppendsAndCompactions_EqualOneDuckDbTable() => RunAsync(seed: 1, statements: 8, kills: 0);

    [LongestFact]
    public Task Statements_WhileSilosAreKilled_EqualOneDuckDbTable() => RunAsync(seed: 2, statements: 40, kills: 4);

    private static async Task RunAsync(int seed, int statements, int kills)
    {
        // Orleans' memory storage would lose the catalog with a killed silo.
        var storage = new SharedStorage();
        await using var cluster = new SqlCluster
        {
            SiloCount = 3,
            LosesASilo = kills > 0,
            Services = services => services.AddKeyedSingleton<IGrainStorage>("Default", storage)
                .Configure<ClusterSqlOptions>(options => (options.SplitBytes, options.FileBytes) = (0, 8 << 10)),
        };
        await cluster.InitializeAsync();
        using var referee = new DuckDBConnection("DataSource=:memory:");
        await referee.OpenAsync(Token);
        var committed = new ConcurrentBag<(string Text, SqlStatementResult Result)>();
        const string Create = "CREATE TABLE t (id INT NOT NULL, p INT, n INT, s TEXT)";
        await cluster.ExecuteAsync($"{Create} PARTITIONED BY (p)");
        await ExecuteAsync("INSERT INTO t SELECT i, i % 4, nullif(i % 11, 3), 'v' || i % 7 FROM range(2000) r(i)");

        var changing = Task.WhenAll(Enumerable.Range(0, 2).Select(async writer =>
        {
            var random = new Random((10 * seed) + writer);
            for (var i = 0; i < statements; i++)
                await ExecuteAsync(Change(random));
        }));
        await Task.WhenAll(changing, AppendAsync(), KillAsync());

        await using var command = referee.CreateCommand();
        command.CommandText = Create;
        await command.ExecuteNonQueryAsync(Token);
        foreach (var (text, result) in committed.OrderBy(statement => statement.Result.Version))
        {
            command.CommandText = text;
            Assert.Equal((text, await command.ExecuteNonQueryAsync(Token)), (text, (int)result.Rows!));
        }

        command.CommandText = Digest;
        var expected = (string?)await command.ExecuteScalarAsync(Token);
        Assert.Equal(expected, await cluster.RowsAsync(Digest));
        Assert.Contains(committed, statement => statement.Result.Command == "MERGE"
            && statement.Result.Plan?.Parts.DistinctBy(part => part.Silo).Count() > 1);
        await Python.SkipWithoutAsync("deltalake");
        var read = await Python.RunAsync(
            "import deltalake, duckdb, json, os, sys; t = deltalake.DeltaTable(sys.argv[1]).to_pyarrow_table(); "
            + "print(json.dumps(duckdb.sql(sys.argv[2]).fetchone()[0]), flush=True); os._exit(0)",
            Path.Combine(cluster.StoreFolder, "tables", "t"), Digest);
        Assert.Equal(expected, read.GetString());

        async Task ExecuteAsync(string text) => committed.Add((text, await cluster.ExecuteAsync(text)));

        // No statement changes a negative ID, so these appends fit anywhere in the order.
        async Task AppendAsync()
        {
            for (var i = 1; !changing.IsCompleted; i++)
            {
                await ExecuteAsync($"INSERT INTO t VALUES (-{i}, {i % 4}, {i}, 'appended')");
                var failure = i % 3 > 0 ? null : await Record.ExceptionAsync(() => cluster.ExecuteAsync("OPTIMIZE t"));
                Assert.True(failure?.Message.Contains("Run the compaction again", StringComparison.Ordinal) != false, $"{failure}");
                await Task.Delay(100, Token);
            }
        }

        async Task KillAsync()
        {
            for (var kill = 1; kill <= kills; kill++)
            {
                var due = kill * 2 * statements / (kills + 1);
                await SqlCluster.UntilAsync(() => changing.IsCompleted || committed.Count(one => one.Text[0] != 'I') >= due, Token);
                await cluster.Silos.KillSiloAsync(cluster.Silos.Silos.Where(silo => silo.IsActive).MaxBy(SqlCluster.Workers)!, Token);
                await cluster.Silos.StartAdditionalSiloAsync();
            }
        }
    }

    private static string Change(Random random)
    {
        var source = $"(SELECT i::INT AS id, (i % {random.Next(2, 6)})::INT AS p, nullif(i % 9, 2)::INT AS n, 'm' || i AS s "
            + $"FROM range({random.Next(2000)}, 2400, {random.Next(3, 40)}) r(i)) u";
        return random.Next(7) switch
        {
            0 => $"DELETE FROM t WHERE {Condition("t")} AND id % 5 = {random.Next(5)}",
            1 => $"DELETE FROM t USING {source} WHERE t.id = u.id AND {Condition("u")}",
            2 => $"UPDATE t SET {Set("t")} WHERE {Condition("t")}",
            3 => $"UPDATE t SET {Set("u")} FROM {source} WHERE t.id = u.id",
            _ => $"MERGE INTO t USING {source} ON t.id = u.id WHEN MATCHED AND {Condition("t")} THEN {Pick("DELETE", "DO NOTHING")} "
                + $"WHEN MATCHED AND {Condition("u")} THEN UPDATE SET {Set("u")} {Pick("", "WHEN MATCHED THEN UPDATE SET *")} "
                + Pick("", $"WHEN NOT MATCHED AND {Condition("u")} THEN INSERT (s, id) VALUES ('short', u.id) ")
                + "WHEN NOT MATCHED THEN INSERT * "
                + Pick("", $"WHEN NOT MATCHED BY SOURCE AND {Condition("t")} THEN UPDATE SET {Set("t")}"),
        };

        string Pick(params string[] choices) => choices[random.Next(choices.Length)];

        string Condition(string of) => $"{of}.id >= 0 AND " + Pick(
            $"{of}.p = {random.Next(4)}", $"{of}.n < {random.Next(9)}", $"{of}.n IS NULL", $"{of}.s LIKE '%{random.Next(7)}'",
            $"{of}.id > {random.Next(2400)}", $"({of}.p IS NULL OR {of}.n NOT IN (1, 2))");

        string Set(string of) => Pick(
            $"n = (3 * t.n + {of}.id) % 11", $"p = {of}.n % 4, n = t.p", $"s = CASE WHEN t.n > 4 THEN right({of}.s || t.n, 9) END",
            "n = NULL, s = 'fixed'");
    }
}
