using System.Data;
using System.Security.Cryptography.X509Certificates;
using Npgsql;

namespace Cluster.Browser;

/// <summary>Real PostgreSQL clients, over TLS and with a user's token. The checks in other languages are beside this file.</summary>
[Collection(ClusterCollection.Name)]
public sealed class PostgresClientTests(PostgresCluster postgres) : IClassFixture<PostgresCluster>
{
    private const string JdbcDriver = "/usr/share/java/postgresql.jar";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongTheory]
    [InlineData("psql")]
    [InlineData("psycopg")]
    [InlineData("pandas")]
    [InlineData("odbc")]
    public async Task Client_GetsTheRowsOfTheCli_AndPassesItsChecks(string client) => Assert.Equal(postgres.Rows, await CheckAsync(client));

    /// <summary>The pandas check uses this driver too.</summary>
    [LongestFact]
    public async Task Psycopg2_GetsTheRowsOfTheCli_AndPassesItsChecks() => Assert.Equal(postgres.Rows, await CheckAsync("psycopg2"));

    [LongestTheory]
    [InlineData("errors")]
    [InlineData("settings")]
    [InlineData("writes")]
    [InlineData("typed_parameters")]
    [InlineData("untyped_parameters")]
    [InlineData("catalog")]
    [InlineData("duckdb_types")]
    public Task Session_DoesWhatItIsAsked_OrSaysWhyNot(string check) => CheckAsync(check);

    [LongFact]
    public async Task Stream_IsCreatedReadAndDropped()
    {
        var file = Path.Combine(postgres.Cluster.Folder, "wire.log");
        await File.WriteAllTextAsync(file, "a\nb\n", Cancel);
        await using var connection = await postgres.ConnectAsync();
        await using var create = new NpgsqlCommand("CREATE STREAM wired AS SELECT count(*) FROM follow(@file)", connection);
        await using var read = new NpgsqlCommand("SELECT * FROM wired", connection);
        await using var drop = new NpgsqlCommand("DROP STREAM wired", connection);
        create.Parameters.AddWithValue("file", file);

        await create.ExecuteNonQueryAsync(Cancel);
        await Eventually.GivesAsync(() => read.ExecuteScalarAsync(Cancel), count => count is 2L);
        Assert.Equal("bigint", (await connection.GetSchemaAsync("Columns", [null, null, "wired"], Cancel)).Select().Single()["data_type"]);
        await drop.ExecuteNonQueryAsync(Cancel);

        Assert.Equal("42P01", (await Assert.ThrowsAsync<PostgresException>(() => read.ExecuteScalarAsync(Cancel))).SqlState);
    }

    [LongTheory]
    [InlineData("cluster")]
    [InlineData("postgresql")]
    public async Task View_BehindABadEvent_AnswersOnlyAsStale(string database)
    {
        var file = Path.Combine(postgres.Cluster.Folder, $"held-{database}.jsonl");
        await File.WriteAllTextAsync(file, "{\"n\":1}\nbad\n", Cancel);
        await using var own = await postgres.ConnectAsync();
        await using var reader = await postgres.ConnectAsync(options: $"Database={database}");
        await using var create = new NpgsqlCommand($"CREATE STREAM held AS FROM follow('{file}', columns = {{n: 'INT'}})", own);
        await using var drop = new NpgsqlCommand("DROP STREAM held", own);
        await using var read = new NpgsqlCommand("SELECT n FROM held", reader);
        await using var readStale = new NpgsqlCommand("SELECT held.n FROM stale.held", reader);
        await create.ExecuteNonQueryAsync(Cancel);

        await Eventually.GivesAsync(() => readStale.ExecuteScalarAsync(Cancel), n => n is 1);
        var failure = await Assert.ThrowsAsync<PostgresException>(() => read.ExecuteScalarAsync(Cancel));
        await drop.ExecuteNonQueryAsync(Cancel);

        Assert.Contains("use the name stale.held", failure.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public Task Query_SplitOverSilos_KeepsItsParametersAndTypes() => CheckAsync("split", postgres.Cluster.Url);

    [LongFact]
    public async Task Values_InTextAndBinary_AreTheBytesOfARealPostgres()
    {
        await using var real = await PostgresServer.TryStartAsync();
        Assert.SkipWhen(real is null, PostgresServer.WhyNot);

        await CheckAsync("values", $"{new NpgsqlConnectionStringBuilder(real.ConnectionString).Port}");
    }

    [LongestFact]
    public async Task Jdbc_GetsTheRowsOfTheCli_ListsTables_AndCancels()
    {
        Assert.SkipUnless(File.Exists(JdbcDriver), "It needs the package libpostgresql-jdbc-java.");
        await using var endless = await EndlessFile.CreateAsync(postgres.Cluster.Folder);
        await using var java = ProgramRun.StartInstalled("java", postgres.Cluster.Folder, ["-cp", JdbcDriver,
            "-XX:TieredStopAtLevel=1", "-Duser.timezone=Europe/Berlin", Script("JdbcClient.java"), .. Arguments(endless)]);

        Assert.Equal(postgres.Rows, (await java.SucceedAsync()).Trim().Split('\n'));
    }

    [LongTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Npgsql_WithParameters_GetsTheRowsOfTheCli(bool prepares)
    {
        await using var connection = await postgres.ConnectAsync();
        var parts = PostgresCluster.Query.Split('?');
        await using var command = new NpgsqlCommand($"{parts[0]}@id{parts[1]}@city{parts[2]}", connection);
        command.Parameters.AddWithValue("id", 1.9999m);
        command.Parameters.AddWithValue("city", "x'; --");
        await (prepares ? command.PrepareAsync(Cancel) : Task.CompletedTask);

        await using var reader = await command.ExecuteReaderAsync(Cancel);

        Assert.Equal(postgres.Rows, reader.Cast<IDataRecord>().Select(row => $"{row[0]},{row[1]},{row[2]},{row[3]:yyyy-MM-dd}").ToList());
    }

    [LongFact]
    public async Task Npgsql_Parameter_ComesBackUnchanged()
    {
        await using var connection = await postgres.ConnectAsync();
        object[] values =
        [
            true, long.MinValue, 0.1f, 1e-300, decimal.MaxValue, -0.0000000000000000000000000001m, "ü😀", Guid.NewGuid(), DBNull.Value,
            new byte[] { 0, 92, 255 }, new DateTime(1999, 12, 31, 23, 59, 59, 999, 999, DateTimeKind.Utc), new DateOnly(2024, 2, 29),
            new TimeOnly(1, 2, 3), TimeSpan.FromHours(-49.5), new[] { 1, 2 }, new[] { "a,\"b", null, "NULL" },
        ];
        foreach (var value in values)
        {
            await using var command = new NpgsqlCommand("SELECT $1", connection) { Parameters = { new() { Value = value } } };
            Assert.Equal(value, await command.ExecuteScalarAsync(Cancel));
        }
    }

    [LongFact]
    public async Task Npgsql_GetSchema_ListsTablesAndColumns()
    {
        await using var connection = await postgres.ConnectAsync();

        Assert.Equal(["big_sales"], await ListAsync("Tables", "table_name"));
        Assert.Equal(["cities"], await ListAsync("Views", "table_name"));
        Assert.Equal(["cluster"], await ListAsync("Databases", "database_name"));
        Assert.Equal(["date", "integer", "numeric", "text"], await ListAsync("Columns", "data_type", null, "public", "big_sales"));
        Assert.Empty(await ListAsync("Indexes", "index_name"));

        async Task<IEnumerable<string>> ListAsync(string collection, string column, params string?[] filter) =>
            (await connection.GetSchemaAsync(collection, filter, Cancel)).Select().Select(row => (string)row[column]).Order();
    }

    [LongFact]
    public async Task Npgsql_Cancel_StopsTheWorker_AndKeepsTheConnection()
    {
        await using var endless = await EndlessFile.CreateAsync(postgres.Cluster.Folder);
        await using var connection = await postgres.ConnectAsync();
        await using var command = new NpgsqlCommand(endless.Query, connection);
        var running = command.ExecuteScalarAsync(Cancel);
        await endless.IsReadAsync();

        command.Cancel();

        var canceled = await Assert.ThrowsAsync<OperationCanceledException>(() => running);
        Assert.Equal("57014", Assert.IsType<PostgresException>(canceled.InnerException).SqlState);
        await endless.IsLeftAsync();
        command.CommandText = "SELECT current_user";
        Assert.Equal("ada", await command.ExecuteScalarAsync(Cancel));
    }

    [LongTheory]
    [InlineData("the-token-of-no-known-user", "28P01")]
    [InlineData(LoneDashboard.ViewersToken, "42501")]
    public async Task Login_WithoutADevelopersToken_IsRefused(string token, string state) =>
        Assert.Equal(state, (await Assert.ThrowsAsync<PostgresException>(() => postgres.ConnectAsync(token))).SqlState);

    [LongTheory]
    [InlineData("Timezone=Asia/Tokyo", "0A000")]
    [InlineData("Database=postgresql;Timezone=Asia/Nowhere", "22023")]
    [InlineData("Database=shop", "3D000")]
    [InlineData("Database=", "3D000")]
    public async Task Login_WithAZoneOrDatabaseThatIsNotThere_IsRefused(string options, string state) =>
        Assert.Equal(state, (await Assert.ThrowsAsync<PostgresException>(() => postgres.ConnectAsync(options: options))).SqlState);

    [LongestFact]
    public async Task Certificate_WhenReplaced_IsServedIfItIsUsable()
    {
        var first = await ServedAsync();
        await File.WriteAllTextAsync(postgres.Certificate, "half written", Cancel);
        Assert.Equal(first, await ServedAsync());

        await postgres.IssueCertificateAsync();

        using var renewed = X509Certificate2.CreateFromPemFile(postgres.Certificate);
        Assert.Equal(renewed.Thumbprint, await ServedAsync());

        async Task<string> ServedAsync() => Assert.Single(await CheckAsync("thumbprint"));
    }

    private static string Script(string name) => Repository.File("tests", "Cluster.Browser", "Postgres", name);

    private string[] Arguments(EndlessFile endless) =>
        [$"{postgres.Port}", PostgresCluster.Token, postgres.Issuer, PostgresCluster.Query, endless.Query];

    private async Task<List<string>> CheckAsync(string check, params string[] more)
    {
        await using var endless = await EndlessFile.CreateAsync(postgres.Cluster.Folder);
        var script = await File.ReadAllTextAsync(Script("clients.py"), Cancel);
        var result = await Python.RunAsync(script, [.. Arguments(endless), check, .. more]);
        Assert.SkipWhen(result.TryGetProperty("missing", out var missing), $"It needs {missing}.");
        return [.. result.GetProperty("rows").EnumerateArray().Select(row => row.GetString()!)];
    }
}
