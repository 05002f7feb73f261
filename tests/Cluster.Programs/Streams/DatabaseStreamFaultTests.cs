using Cluster.Sql;
using Cluster.TestKit.Silos;

namespace Cluster.Programs.Streams;

/// <summary>Follows random transactions while silos and PostgreSQL are killed, and while the cluster grows and shrinks.</summary>
public sealed class DatabaseStreamFaultTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact(Timeout = 900_000)]
    public async Task ViewKeyedTableAndMirror_UnderKillsAndScaling_EqualPostgresAtACommit()
    {
        await using var server = await PostgresServer.TryStartAsync("wal_level=logical");
        Assert.SkipWhen(server is null, PostgresServer.WhyNot);
        var database = $"{server.ConnectionString};Database=postgres";
        var shop = new ChangingShop(database, seed: 100, queries: 4);
        await shop.CreateAsync();
        await using var silos = await SiloProcesses.StartShippedAsync(
            Token, new Dictionary<string, string> { ["ConnectionStrings__shop"] = database });
        var cluster = await silos.ConnectAsync(Token);
        await ExecuteAsync(
            $"CREATE STREAM live INTO TABLE lines KEY (line) AS SELECT line, count(*) AS n FROM ({shop.StreamQuery}) GROUP BY line");
        await ExecuteAsync($"CREATE STREAM copies MIRROR {shop.Follow("orders")}, {shop.Follow("customers")}, {shop.Follow("versions")}");

        foreach (var victim in silos.Silos.ToList())
        {
            await WorkAsync(Task.CompletedTask);
            victim.Kill();
            await WorkAsync(silos.ReplaceDeadAsync(Token));
        }

        await server.KillAsync();
        await server.RestartAsync();
        await WorkAsync(silos.AddAsync(1, Token));
        silos.Silos.First(silo => !silo.HasExited).Kill();
        await WorkAsync(Task.CompletedTask);

        await Eventually.GivesAsync(() => VersionAsync("SELECT line FROM lines, range(n)"), version => version == shop.Version);
        await Eventually.GivesAsync(() => LinesAsync("SELECT concat('version ', n) FROM versions"), rows => rows.Contains(shop.Version));
        await ExecuteAsync("ALTER STREAM copies STOP");
        Assert.Equal(shop.Version, await VersionAsync(shop.Query));

        Task ExecuteAsync(string statement) => cluster.Sql.ExecuteAsync(SqlQuery.FromText(statement), Token);

        Task<IReadOnlyList<string>> LinesAsync(string query) => cluster.Sql.QueryAsync<string>(SqlQuery.FromText(query), Token);

        async Task<string?> VersionAsync(string query) => shop.Check(await LinesAsync(query));

        // Writes and compares during a fault, and until the view has shown three more versions.
        async Task WorkAsync(Task fault)
        {
            for (var seen = new HashSet<string?>(); seen.Count < 4; await Task.Delay(200, Token))
            {
                await shop.ChangeAsync();
                await VersionAsync("SELECT line FROM stale.lines, range(n)");
                var version = await VersionAsync("SELECT line FROM stale.live, range(n)");
                if (fault.IsCompleted)
                    seen.Add(version);
            }

            await fault;
        }
    }

    [LongestFact(Timeout = 900_000)]
    public async Task Copies_UnderRandomMigrationsAndKills_EqualTheirSources_WithoutAPerson()
    {
        await using var server = await PostgresServer.TryStartAsync("wal_level=logical");
        Assert.SkipWhen(server is null, PostgresServer.WhyNot);
        var database = $"{server.ConnectionString};Database=postgres";
        var shop = new MigratingShop(database, seed: 101);
        await shop.CreateAsync();
        await using var silos = await SiloProcesses.StartShippedAsync(
            Token, new Dictionary<string, string> { ["ConnectionStrings__shop"] = database });
        var cluster = await silos.ConnectAsync(Token);
        var create = $"CREATE STREAM copies WITH (deletion_vectors = true) MIRROR follow_postgres('shop', '{shop.Schema}.*')";
        await cluster.Sql.ExecuteAsync(SqlQuery.FromText(create), Token);

        for (var round = 0; round < 8; round++)
        {
            await WorkAsync();
            if (round % 4 == 3)
            {
                await server.KillAsync();
                await server.RestartAsync();
            }
            else
            {
                silos.Silos.First(silo => !silo.HasExited).Kill();
            }

            await WorkAsync();
            await silos.ReplaceDeadAsync(Token);
            await shop.CheckAsync(cluster.Sql, cluster.Streams.Get("copies"));
        }

        TestContext.Current.TestOutputHelper!.WriteLine(string.Join('\n', shop.History));

        async Task WorkAsync()
        {
            for (var i = 1; i <= 30; i++, await Task.Delay(50, Token))
                await (i % 10 == 5 ? shop.MigrateAsync() : shop.WriteAsync());
        }
    }
}
