using System.Globalization;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Tests.Sql;
using Cluster.Tests.Streams;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Cluster.Tests.Backup;

/// <summary>A backup with default settings brings everything back.</summary>
public sealed class WholeBackupTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private Dictionary<string, string?> Settings => new()
    {
        ["Cluster:Stores:main:Url"] = _folder.File("main"),
        ["Cluster:Sql:Worker"] = QueryFiles.Worker,
    };

    private string Backup => _folder.File("monday.backup");

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public async Task LocalBackup_BringsBackTables_AndItsStreamWritesNoRowTwice()
    {
        var log = _folder.Write("app.log", "1\n");
        await using var cluster = await RestartingCluster.StartAsync(1, Settings);
        await RunAsync(
            cluster, "CREATE TABLE kept AS SELECT md5(n::TEXT) AS id FROM range(50000) t(n)", "CREATE TABLE lines (n INT)",
            $"CREATE STREAM copier INTO TABLE lines AS SELECT line::INT AS n FROM follow('{log}')");
        await LinesThroughAsync(1);
        await cluster.Client.Backups.CreateAsync(Backup, cancellationToken: Token);
        await File.AppendAllTextAsync(log, "2\n", Token);
        await LinesThroughAsync(2);
        await RunAsync(cluster, "DROP TABLE kept");

        // The file has the tables wherever it is moved.
        await cluster.Client.Files.PutAsync(Backup, "store://main/moved", null, Token);
        await cluster.Client.Backups.RestoreTableAsync("store://main/moved", "kept", "again", Token);
        Assert.Equal([50_000], await cluster.Client.Sql.QueryAsync<long>($"SELECT count(DISTINCT id) FROM again", Token));
        await cluster.RestoreAsync(Backup, replace: true);

        await File.AppendAllTextAsync(log, "3\n", Token);
        Assert.Equal([1, 2, 3], await LinesThroughAsync(3));
        Assert.Equal([50_000], await cluster.Client.Sql.QueryAsync<long>($"SELECT count(DISTINCT id) FROM kept", Token));

        Task<IReadOnlyList<int>> LinesThroughAsync(int last) => Eventually.GivesAsync(
            () => cluster.Client.Sql.QueryAsync<int>($"FROM lines ORDER BY n", Token), lines => lines.Contains(last));
    }

    [LongestFact]
    public async Task RestoredStream_IntoPostgres_WaitsUntilTheLaterRowsAreRemoved()
    {
        await using var postgres = await PostgresServer.TryStartAsync();
        Assert.SkipWhen(postgres is null, PostgresServer.WhyNot);
        var shop = postgres.ConnectionString.Replace("=grains", "=postgres", StringComparison.Ordinal);
        await using var database = NpgsqlDataSource.Create(shop);
        await AskAsync("CREATE TABLE lines (n int)");
        var log = _folder.Write("app.log", "1\n");
        await using var cluster = await RestartingCluster.StartAsync(
            1, new() { ["ConnectionStrings:shop"] = shop, ["Cluster:Data:JobAssemblies"] = AppContext.BaseDirectory });
        await cluster.Client.Streams.From(new TextFiles(log)).Select(line => new Line(int.Parse(line, CultureInfo.InvariantCulture)))
            .To(new PostgresOutput<Line>("shop", "lines")).StartAsync("copy", Token);
        await LinesThroughAsync('1');
        await cluster.Client.Backups.CreateAsync(Backup, cancellationToken: Token);
        await File.AppendAllTextAsync(log, "2\n", Token);
        await LinesThroughAsync('2');

        await cluster.RestoreAsync(Backup, replace: true);

        await File.AppendAllTextAsync(log, "3\n", Token);
        var stream = cluster.Client.Streams.Get("copy");
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Token), status => status.HeldAt is not null);
        Assert.Equal("1 2", await LinesThroughAsync('2'));
        await AskAsync("DELETE FROM lines WHERE n > 1");
        await stream.SkipAsync(Token);
        Assert.Equal("1 2 3", await LinesThroughAsync('3'));

        Task<string> LinesThroughAsync(char last) => Eventually.GivesAsync(
            () => AskAsync("SELECT string_agg(n::text, ' ' ORDER BY n) FROM lines"), lines => lines.EndsWith(last));

        async Task<string> AskAsync(string statement)
        {
            await using var command = database.CreateCommand(statement);
            return $"{await command.ExecuteScalarAsync(Token)}";
        }
    }

    [LongestFact]
    public async Task RestoredStream_IntoKafka_WaitsForASkip_AfterEachRestore()
    {
        using var kafka = new MockKafka(("lines", 1));
        var log = _folder.Write("app.log", "1\n");
        await using var cluster = await RestartingCluster.StartAsync(
            1,
            new() { ["ConnectionStrings:kafka"] = kafka.Address, ["Cluster:Data:JobAssemblies"] = AppContext.BaseDirectory },
            silo => silo.AddKafkaStreams());
        await cluster.Client.Streams.From(new TextFiles(log)).To(new KafkaOutput<string>("kafka", "lines")).StartAsync("copy", Token);
        await ArrivesAsync("1");

        // The second backup is of a cluster that was itself restored.
        foreach (var round in (string[])["a", "b"])
        {
            await cluster.Client.Backups.CreateAsync(Backup + round, cancellationToken: Token);
            await File.AppendAllTextAsync(log, $"{round}\n", Token);
            await ArrivesAsync(round);

            await cluster.RestoreAsync(Backup + round, replace: true);

            var stream = cluster.Client.Streams.Get("copy");
            await Eventually.GivesAsync(() => stream.GetStatusAsync(Token), status => status.HeldAt is not null);
            Assert.Single(kafka.Read("lines"), read => read.Message.Value == round);
            await stream.SkipAsync(Token);
            await File.AppendAllTextAsync(log, $"after {round}\n", Token);
            await ArrivesAsync($"after {round}");
        }

        await cluster.StartAsync(await cluster.StopAsync());
        await File.AppendAllTextAsync(log, "restarted\n", Token);
        await ArrivesAsync("restarted");

        Task ArrivesAsync(string line) =>
            Eventually.TrueAsync(() => kafka.Read("lines").Exists(read => read.Message.Value == line), $"the topic has {line}");
    }

    [LongestTheory]
    [InlineData("Sqlite")]
    [InlineData("Redis")]
    public async Task Restore_ReplacesTheReminders(string provider)
    {
        await using var redis = provider == "Redis" ? await RedisServer.TryStartAsync() : null;
        Assert.SkipWhen(provider == "Redis" && redis is null, RedisServer.WhyNot);
        await using var cluster = await RestartingCluster.StartAsync(1, new()
        {
            ["Orleans:Reminders:ProviderType"] = provider,
            ["Orleans:Reminders:ServiceKey"] = redis is null ? "embedded" : "redis",
            ["ConnectionStrings:redis"] = redis?.ConnectionString,
        });
        var grain = GrainId.Create("reminded", "sleeper");
        var due = new DateTime(2100, 1, 1, 0, 0, 0, DateTimeKind.Utc);
        var eTag = await AddAsync("kept");
        await cluster.Client.Backups.CreateAsync(Backup, cancellationToken: Token);
        await Table().RemoveRow(grain, "kept", eTag!, Token);
        await AddAsync("later");
        await Assert.ThrowsAsync<ClusterException>(() => cluster.Client.Backups.RestoreAsync(Backup, replace: false, 0, null, Token));

        await cluster.RestoreAsync(Backup, replace: true);

        var found = Assert.Single((await Table().ReadRows(grain, Token)).Reminders);
        Assert.Equal(("kept", due, TimeSpan.FromDays(2)), (found.ReminderName, found.StartAt, found.Period));

        IReminderTable Table() => cluster.Silos["silo-1"].Services.GetRequiredService<IReminderTable>();

        async Task<string?> AddAsync(string name) =>
            await Table().UpsertRow(new() { GrainId = grain, ReminderName = name, StartAt = due, Period = TimeSpan.FromDays(2) }, Token);
    }

    private static async Task RunAsync(RestartingCluster cluster, params string[] statements)
    {
        foreach (var statement in statements)
            await cluster.Client.Sql.ExecuteAsync(SqlQuery.FromText(statement), Token);
    }

    public sealed record Line(int N);
}
