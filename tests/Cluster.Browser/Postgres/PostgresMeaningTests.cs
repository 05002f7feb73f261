using System.ComponentModel.DataAnnotations.Schema;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.EntityFrameworkCore;
using Npgsql;

namespace Cluster.Browser;

/// <summary>The database postgresql answers as a real PostgreSQL with the same rows does.</summary>
[Collection(ClusterCollection.Name)]
public sealed class PostgresMeaningTests(PostgresMeaningTests.Servers servers) : IClassFixture<PostgresMeaningTests.Servers>
{
    [LongestTheory]
    [InlineData("everyday")]
    [InlineData("analyses")]
    [InlineData("classes")]
    [InlineData("writes")]
    [InlineData("names")]
    [InlineData("declared")]
    [InlineData("views")]
    [InlineData("intervals")]
    [InlineData("sqlalchemy")]
    [InlineData("copy")]
    [InlineData("cursors")]
    [InlineData("notices")]
    [InlineData("zones")]
    [InlineData("catalog")]
    public Task Statements_HaveEqualResults(string check) => CheckAsync(check);

    [LongestFact]
    public Task RandomQueries_HaveEqualResults_OrFail() => CheckAsync("random", "1", "200");

    [LongestFact]
    public Task RandomFormats_HaveEqualResults_OrFail() => CheckAsync("formats", "1", "60");

    [LongestFact]
    public Task RandomPatterns_HaveEqualResults_OrFail() => CheckAsync("patterns", "1", "80");

    [LongestFact]
    public Task ManyRandomPatterns_HaveEqualResults_OrFail() => CheckAsync("patterns", "2", "2000");

    [LongestFact]
    public Task ManyRandomQueries_HaveEqualResults_OrFail() => CheckAsync("random", "2", "2000");

    [LongestTheory]
    [InlineData("Europe/Berlin")]
    [InlineData("GMT+03:30")]
    public Task RandomQueries_InATimeZone_HaveEqualResults_OrFail(string zone) => CheckAsync("random", "3", "400", zone, "SSSDVT");

    [LongTheory]
    [InlineData("CLUSTER_DRIVERS_PYTHON", "drivers.py")]
    [InlineData("CLUSTER_DRIVERS_NODE", "drivers.js")]
    public async Task Driver_PrintsTheSame(string variable, string script)
    {
        var program = Environment.GetEnvironmentVariable(variable);
        Assert.SkipWhen(program is null, $"It needs {variable}, as .ci/run sets it.");
        var outputs = await Task.WhenAll(servers.Ports.Select(async port =>
        {
            await using var run = ProgramRun.StartInstalled(
                program, Path.GetTempPath(), [Script(script), $"postgresql://postgres@127.0.0.1:{port}/postgresql"]);
            return await run.SucceedAsync();
        }));

        Assert.Contains("rich", outputs[0], StringComparison.Ordinal);
        Assert.Equal(outputs[1], outputs[0]);
    }

    [LongestFact]
    public void LinqQueries_ThroughEfCore_HaveEqualResults()
    {
        var (ids, cities, text, since, days) = (new[] { 1, 2 }, new List<string?> { "Oslo" }, "a_b", new DateOnly(2026, 1, 2), 1.0);
        Func<IQueryable<Good>, object?>[] queries =
        [
            goods => goods.Where(good => ids.Contains(good.Id) && good.Sold >= since),
            goods => goods.Where(good => !cities.Contains(good.City)).Skip(1).Take(2),
            goods => goods.Select(good => new { Has = good.Note!.Contains(text), Starts = good.Note!.StartsWith("é%") }),
            goods => goods.Where(good => Regex.IsMatch(good.City!, "^O") || string.IsNullOrWhiteSpace(good.Note)),
            goods => goods.Select(good => new { Half = good.Qty / 2, Each = good.Price / good.Qty, Rate = (decimal?)good.Rate }),
            goods => goods.Select(good => new { Text = good.City!.Trim() + good.Id, Even = Math.Round(good.Id * 0.5) }),
            goods => goods.Where(good => good.Seen != null).Select(good => good.Seen!.Value)
                .Select(seen => new { seen.Year, seen.Date, seen.DayOfWeek, seen.Second, Next = seen.AddDays(days) }),
            goods => goods.GroupBy(good => good.Qty / 3).OrderByDescending(same => same.Key)
                .Select(same => new { same.Key, N = same.Count(), Sum = same.Sum(one => one.Price), Mean = same.Average(one => one.Id) }),
            goods => goods.Where(good => good.City != null).GroupBy(good => good.City).OrderBy(same => same.Key)
                .Select(same => same.OrderBy(good => good.Id).First()),
            goods => goods.Average(good => good.Price),
            goods => goods.Any(good => good.Price > 10.5m),
            goods => goods.Where(good => good.Qty / 2 == 1).ExecuteUpdate(set => set.SetProperty(good => good.Qty, good => good.Qty + 0)),
        ];
        using Shop ours = new(servers.Ports[0]), real = new(servers.Ports[1]);

        Assert.All(queries, query =>
        {
            var (found, expected) = (Run(ours), Run(real));
            Assert.True(JsonElement.DeepEquals(expected, found), $"{found}\n{expected}");

            JsonElement Run(Shop shop) => JsonSerializer.SerializeToElement(query(shop.Set<Good>().OrderBy(good => good.Id)) is var result
                && result is IEnumerable<object> rows ? rows.ToList() : result);
        });
    }

    private static string Script(string name) => Repository.File("tests", "Cluster.Browser", "Postgres", name);

    private static string ConnectionString(int port, string database = "postgresql") =>
        $"Host=127.0.0.1;Port={port};Username=postgres;Database={database};GSS Encryption Mode=Disable;Timeout=120;Command Timeout=120";

    private async Task CheckAsync(string check, params string[] more) => await Python.RunAsync(
        await File.ReadAllTextAsync(Script("meaning.py")), [check, .. servers.Ports.Select(port => $"{port}"), .. more]);

    /// <summary>The shared cluster and a PostgreSQL, each with the table of goods.sql.</summary>
    public sealed class Servers(RunningCluster cluster) : IAsyncLifetime
    {
        private PostgresServer? _real;

        public IReadOnlyList<int> Ports
        {
            get
            {
                Assert.SkipWhen(_real is null, PostgresServer.WhyNot);
                return [cluster.SqlPort, new NpgsqlConnectionStringBuilder(_real.ConnectionString).Port];
            }
        }

        public async ValueTask InitializeAsync()
        {
            if (LongFactAttribute.WhySkipped is not null || (_real = await PostgresServer.TryStartAsync("timezone=UTC")) is null)
                return;

            await cluster.HealthyAsync();
            await ExecuteAsync(Ports[1], "CREATE DATABASE postgresql TEMPLATE template0 LC_COLLATE 'C' LC_CTYPE 'C.UTF-8'", "postgres");
            await ExecuteAsync(Ports[1], "CREATE DATABASE cluster", "postgres");
            foreach (var port in Ports)
                await ExecuteAsync(port, await File.ReadAllTextAsync(Script("goods.sql")));
        }

        public async ValueTask DisposeAsync()
        {
            if (_real is not null)
            {
                await _real.DisposeAsync();
                await ExecuteAsync(cluster.SqlPort, "DROP TABLE IF EXISTS goods");
            }
        }

        private static async Task ExecuteAsync(int port, string statements, string database = "postgresql")
        {
            await using var source = NpgsqlDataSource.Create(ConnectionString(port, database));
            await using var command = source.CreateCommand(statements);
            await command.ExecuteNonQueryAsync();
        }
    }

    [Table("goods")]
    internal sealed record Good(
        int Id, int? Qty, decimal? Price, double? Rate, string? City, string? Note, DateOnly? Sold,
        [property: Column(TypeName = "timestamp")] DateTime? Seen);

    private sealed class Shop(int port) : DbContext(new DbContextOptionsBuilder().UseNpgsql(ConnectionString(port)).Options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            foreach (var property in modelBuilder.Entity<Good>().Metadata.GetProperties())
                property.SetColumnName(property.Name.ToLowerInvariant());
        }
    }
}
