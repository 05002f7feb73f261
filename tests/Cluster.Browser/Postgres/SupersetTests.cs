using Npgsql;

namespace Cluster.Browser;

/// <summary>Apache Superset, over a copy of a PostgreSQL table and over that table.</summary>
[Collection(ClusterCollection.Name)]
public sealed class SupersetTests
{
    [LongestFact]
    public async Task Charts_OverACopy_HaveTheValuesOfPostgres()
    {
        var python = Environment.GetEnvironmentVariable("CLUSTER_SUPERSET_PYTHON");
        Assert.SkipWhen(python is null, "It needs CLUSTER_SUPERSET_PYTHON, as '.ci/full superset' sets it.");
        await using var real = await PostgresServer.TryStartAsync("timezone=UTC", "wal_level=logical");
        Assert.SkipWhen(real is null, PostgresServer.WhyNot);
        var shop = new NpgsqlConnectionStringBuilder(real.ConnectionString) { Database = "postgres" };
        await using var source = NpgsqlDataSource.Create(shop);
        await using var fill = source.CreateCommand("""
            CREATE TABLE orders (id int PRIMARY KEY, city text, amount numeric(10, 2), placed timestamp, due date);
            INSERT INTO orders SELECT n, (ARRAY['Oslo', 'Rome', 'Zürich'])[n % 3 + 1], n * 0.37,
                '2026-01-01'::timestamp + n * interval '20 min', '2026-01-01'::date + n % 40 FROM generate_series(1, 1000) n
            """);
        await fill.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        await using var own = new RunningCluster { Variables = { ["ConnectionStrings__shop"] = shop.ConnectionString } };
        await own.InitializeAsync();
        await using var mirror = own.Run("mirror", "shop", "orders");
        Assert.True(await mirror.HasEndedAsync(), mirror.Output);

        var home = Directory.CreateDirectory(Path.Combine(own.Folder, "superset")).FullName;
        await using var superset = ProgramRun.StartInstalled(
            python, home, Repository.File("tests", "Cluster.Browser", "Postgres", "superset_charts.py"), home,
            $"postgresql://postgres@127.0.0.1:{own.SqlPort}/postgresql", $"postgresql://postgres@127.0.0.1:{shop.Port}/postgres");

        await superset.SucceedAsync();
    }
}
