using System.Diagnostics;
using Cluster.Security;
using Cluster.Storage;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace Cluster.Tests.Security;

/// <summary>Tests against a Redis server that uses TLS and requires a client certificate, as it does by default.</summary>
public sealed class RedisTrustTests : IDisposable
{
    private readonly TestCertificates _certificates = new();
    private readonly TestCertificates _others = new();
    private readonly TemporaryFolder _folder = new();
    private Process? _redis;

    public void Dispose()
    {
        _redis?.Kill();
        _redis?.WaitForExit();
        _redis?.Dispose();
        _folder.Dispose();
        _certificates.Dispose();
        _others.Dispose();
    }

    [LongFact]
    public async Task Redis_OfATrustedIssuer_IsConnectedTo_AndOfAnotherIsNot()
    {
        var port = FreePorts.Take(1)[0];
        _certificates.Issue("localhost");
        try
        {
            _redis = Process.Start(new ProcessStartInfo("redis-server",
            [
                "--port", "0", "--tls-port", $"{port}", "--bind", "127.0.0.1", "--dir", _folder.Path, "--save", "",
                "--tls-cert-file", _certificates.File("localhost"), "--tls-key-file", _certificates.File("localhost"), "--tls-ca-cert-file",
                _certificates.Issuer,
            ])
            {
                RedirectStandardOutput = true,
            });
        }
        catch (System.ComponentModel.Win32Exception)
        {
            Assert.Skip("redis-server is not installed here.");
        }

        var good = _certificates.Issue("billing");
        await Eventually.TrueAsync(() => AnswersAsync(port, good), "Redis answers");

        Assert.False(await AnswersAsync(port, TestCertificates.Settings(_certificates.File("billing"), _others.Issuer)));
    }

    private static async Task<bool> AnswersAsync(int port, Dictionary<string, string?> tls)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(tls).AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["Orleans:Clustering:ProviderType"] = "Redis",
            ["Orleans:Clustering:ServiceKey"] = "redis",
            ["ConnectionStrings:redis"] = $"localhost:{port},ssl=true,connectTimeout=1000,syncTimeout=1000",
        }).Build();
        var services = new ServiceCollection().AddLogging().AddSingleton(TimeProvider.System);
        services.AddTls(configuration, isSilo: false);
        services.AddRedisConnections(configuration);
        await using var provider = services.BuildServiceProvider();
        try
        {
            await provider.GetRequiredKeyedService<IConnectionMultiplexer>("redis").GetDatabase().PingAsync();
            return true;
        }
        catch (Exception e) when (e is RedisException or TimeoutException)
        {
            return false;
        }
    }
}
