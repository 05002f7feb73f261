using Npgsql;

namespace Cluster.Browser;

/// <summary>A few tables in the shared cluster, and a second dashboard on it with users and TLS.</summary>
public sealed class PostgresCluster(RunningCluster cluster) : IAsyncLifetime
{
    public const string Token = "the-token-of-a-developer";

    /// <summary>Each client fills in its own placeholders, and passes 1 and <c>x'; --</c>.</summary>
    public const string Query = "SELECT id, city, price, sold FROM big_sales WHERE id > ? AND city <> ? ORDER BY id";

    private AnotherDashboard? _secured;

    public RunningCluster Cluster => cluster;

    public int Port { get; } = FreePorts.Take(1)[0];

    public string Issuer => Path.Combine(Cluster.Folder, "tls", "issuer.pem");

    public string Certificate => Path.Combine(Cluster.Folder, "tls", "localhost.pem");

    /// <summary>The rows of <see cref="Query"/>, as <c>cluster sql --csv</c> prints them.</summary>
    public IReadOnlyList<string> Rows { get; private set; } = [];

    public async ValueTask InitializeAsync()
    {
        if (LongFactAttribute.WhySkipped is not null)
            return;

        await Cluster.HealthyAsync();
        await IssueCertificateAsync();
        _secured = await Cluster.AnotherDashboardAsync(new()
        {
            ["Cluster__Dashboard__Postgres__Port"] = $"{Port}",
            ["Cluster__Dashboard__Postgres__CertificateFile"] = Certificate,
            ["Cluster__Dashboard__Users__ada__Token"] = Token,
            ["Cluster__Dashboard__Users__ada__Roles"] = "developer",
            ["Cluster__Dashboard__Users__vera__Token"] = LoneDashboard.ViewersToken,
        }, Token);

        await ExecuteAsync(
            """
            CREATE TABLE big_sales AS SELECT id, city, price::DECIMAL(10, 2) AS price, DATE '2026-01-01' + id AS sold
            FROM (VALUES (1, 'Oslo', 1.25), (2, 'Zürich', 20.75), (3, 'x''; --', 3.25), (4, 'L''Aquila', 0.05)) t(id, city, price)
            """,
            "CREATE VIEW cities AS SELECT city FROM big_sales");
        await using var cli = Cluster.Run("sql", Query.Replace(" ? AND city <> ?", " 1 AND id <> 3", StringComparison.Ordinal), "--csv");
        Assert.True(await cli.HasEndedAsync());
        Rows = [.. cli.Output.Split('\n', StringSplitOptions.TrimEntries).Where(line => line is [>= '0' and <= '9', ',', ..])];
        Assert.True(Rows.Count == 2, cli.Output);
    }

    public async Task IssueCertificateAsync()
    {
        await using var cli = Cluster.Run("certificates", "tls", "--name", "localhost");
        Assert.True(await cli.HasEndedAsync() && File.Exists(Certificate), cli.Output);
    }

    public async Task<NpgsqlConnection> ConnectAsync(string token = Token, string options = "")
    {
        var connection = new NpgsqlConnection($"Host=localhost;Port={Port};Username=any;Database=cluster;Password={token};Timeout=120;"
            + $"SSL Mode=VerifyFull;Root Certificate={Issuer};GSS Encryption Mode=Disable;Cancellation Timeout=120000;{options}");
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        return connection;
    }

    public async ValueTask DisposeAsync()
    {
        if (_secured is not null)
        {
            await _secured.DisposeAsync();
            await ExecuteAsync("DROP VIEW IF EXISTS cities", "DROP TABLE IF EXISTS big_sales");
        }
    }

    /// <summary>Uses the cluster's own dashboard, which has no TLS and takes the secret in PGPASSWORD.</summary>
    private async Task ExecuteAsync(params string[] statements)
    {
        await using var open = NpgsqlDataSource.Create($"Host=127.0.0.1;Port={Cluster.SqlPort};Username=any;Database=cluster;"
            + "GSS Encryption Mode=Disable;Timeout=120;Command Timeout=120");
        foreach (var statement in statements)
        {
            await using var command = open.CreateCommand(statement);
            await command.ExecuteNonQueryAsync();
        }
    }
}
