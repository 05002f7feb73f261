using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cluster.TestKit.Silos;

/// <summary>The production configuration: TLS, Redis and PostgreSQL. If either server is not installed, only TLS is set.</summary>
internal sealed class ShippedConfiguration : IAsyncDisposable
{
    /// <summary>The servers' hosts in a <see cref="SiloNetwork"/>.</summary>
    public const string RedisHost = "redis", PostgresHost = "postgres";

    public const string CertificateKey = "Cluster:Tls:CertificateFile";

    private readonly TemporaryFolder _folder = new();
    private RedisServer? _redis;
    private PostgresServer? _postgres;

    private ShippedConfiguration()
    {
    }

    /// <summary>The client settings. A silo uses <see cref="SiloCertificate"/> instead of the client certificate.</summary>
    public Dictionary<string, string> Settings { get; } = [];

    public string SiloCertificate => _folder.File("silo.pem");

    /// <summary>The Redis servers on the silos' machines, or null if there is a single server.</summary>
    public SentinelGroup? Sentinels { get; private set; }

    public PostgresServer? Postgres => _postgres;

    /// <param name="network">The network, or null for loopback.</param>
    /// <param name="machines">The hosts that each get a Redis with a Sentinel. The first gets PostgreSQL too.</param>
    public static async Task<ShippedConfiguration> StartAsync(SiloNetwork? network = null, string[]? machines = null)
    {
        var shipped = new ShippedConfiguration();
        try
        {
            shipped.IssueCertificates();
            await (machines is null ? shipped.StartServersAsync(network) : shipped.StartOnMachinesAsync(network!, machines));
            return shipped;
        }
        catch
        {
            await shipped.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the servers, or skips the test if one is not installed.</summary>
    public (RedisServer Redis, PostgresServer Postgres) RequireServers()
    {
        Assert.SkipWhen(_redis is null, RedisServer.WhyNot);
        Assert.SkipWhen(_postgres is null, PostgresServer.WhyNot);
        return (_redis, _postgres);
    }

    public async ValueTask DisposeAsync()
    {
        await (_redis?.DisposeAsync() ?? ValueTask.CompletedTask);
        Sentinels?.Dispose();
        await (_postgres?.DisposeAsync() ?? ValueTask.CompletedTask);
        _folder.Dispose();
    }

    private async Task StartServersAsync(SiloNetwork? network)
    {
        const string Loopback = "127.0.0.1";
        _redis = await RedisServer.TryStartAsync(network?.NamespaceOf(RedisHost), network?.AddressOf(RedisHost) ?? Loopback);
        _postgres = await PostgresServer.TryStartInAsync(network?.NamespaceOf(PostgresHost), network?.AddressOf(PostgresHost) ?? Loopback);
        if (_redis is null || _postgres is null)
        {
            TestContext.Current.AddWarning("Redis or PostgreSQL is not installed, so the silos of this test use SQLite.");
            return;
        }

        Use(_redis.ConnectionString, _postgres);
    }

    private async Task StartOnMachinesAsync(SiloNetwork network, string[] machines)
    {
        Sentinels = new SentinelGroup(network, machines);
        _postgres = await PostgresServer.TryStartInAsync(network.NamespaceOf(machines[0]), network.AddressOf(machines[0]));
        Assert.SkipWhen(_postgres is null, PostgresServer.WhyNot);
        Use(Sentinels.ConnectionString, _postgres);
    }

    private void Use(string redis, PostgresServer postgres)
    {
        Use("Clustering", "Redis", "redis", redis);
        Use("Reminders", "Redis", "redis", redis);
        Use("GrainStorage:Default", "PostgresDatabase", "grains", postgres.ConnectionString);
    }

    private void Use(string section, string provider, string key, string connectionString)
    {
        Settings[$"Orleans:{section}:ProviderType"] = provider;
        Settings[$"Orleans:{section}:ServiceKey"] = key;
        Settings[$"ConnectionStrings:{key}"] = connectionString;
    }

    private void IssueCertificates()
    {
        var now = DateTimeOffset.UtcNow;
        using var issuerKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var root = new CertificateRequest($"CN=Test issuer {Guid.NewGuid():N}", issuerKey, HashAlgorithmName.SHA256);
        root.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var issuer = root.CreateSelfSigned(now.AddDays(-2), now.AddYears(2));
        foreach (var name in (string[])["silo", "client"])
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
            var names = new SubjectAlternativeNameBuilder();
            names.AddDnsName(name);
            request.CertificateExtensions.Add(names.Build());
            using var certificate = request.Create(issuer, now.AddDays(-1), now.AddYears(1), RandomNumberGenerator.GetBytes(8));
            _folder.Write($"{name}.pem", $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n");
        }

        Settings["Cluster:Tls:TrustedIssuers"] = _folder.Write("issuer.pem", issuer.ExportCertificatePem());
        Settings[CertificateKey] = _folder.File("client.pem");
    }
}
