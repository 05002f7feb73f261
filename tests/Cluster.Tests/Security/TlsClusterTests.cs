using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Cluster.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Cluster.Tests.Security;

/// <summary>Silos and clients with <c>Cluster:Tls</c>, over real connections.</summary>
public sealed class TlsClusterTests : IAsyncDisposable
{
    private readonly TestCertificates _certificates = new();
    private readonly TestCertificates _others = new();
    private readonly CollectedLog _log = new();
    private readonly EmbeddedCluster _cluster = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _certificates.Dispose();
        _others.Dispose();
    }

    [LongTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task SilosAndClient_WithCertificates_AreACluster(bool isThroughAnIntermediate)
    {
        Func<string, Dictionary<string, string?>> issue = isThroughAnIntermediate
            ? _certificates.IssueThroughAnIntermediate
            : name => _certificates.Issue(name);
        var silo = issue("silo");
        await _cluster.StartSiloAsync("one", settings: silo);
        await _cluster.StartSiloAsync("two", settings: silo);

        await WorkAsync(await _cluster.StartClientAsync(settings: issue("billing")));
    }

    /// <summary>Covers the pairs of modes that coexist during a migration to TLS. Null means no certificate.</summary>
    [LongestTheory]
    [InlineData("Accept", null)]
    [InlineData("Accept", "Accept")]
    [InlineData("Offer", "Accept")]
    [InlineData("Require", "Offer")]
    public async Task Silos_OfNeighboringModes_AreACluster(string first, string? second)
    {
        await _cluster.StartSiloAsync("one", settings: _certificates.Issue("silo", first));
        await _cluster.StartSiloAsync("two", settings: second is null ? null : _certificates.Issue("silo", second))
            .WaitAsync(TimeSpan.FromMinutes(2), Cancelled);

        await WorkAsync(await _cluster.StartClientAsync(settings: second is null ? null : _certificates.Issue("billing")));
    }

    [LongestTheory]
    [InlineData("no certificate", "it presented no certificate")]
    [InlineData("another issuer's", "its issuer is not in Cluster:Tls:TrustedIssuers")]
    [InlineData("expired", "has expired")]
    [InlineData("a client's", "it is not a silo certificate")]
    public async Task SiloPort_ShownAnotherCertificateThanASilos_TurnsTheConnectionAway(string shown, string reason)
    {
        var silo = await StartSiloAsync();
        using var certificate = Certificate(shown, "silo");

        Assert.False(await IsAcceptedAsync(silo.SiloPort, certificate));
        await Eventually.TrueAsync(
            () => _log.Lines.Any(line =>
                line.StartsWith("Rejected a connection", StringComparison.Ordinal) && line.Contains(reason, StringComparison.Ordinal)),
            reason);
    }

    [LongestTheory]
    [InlineData("no certificate", "it presented no certificate")]
    [InlineData("another issuer's", "its issuer is not in Cluster:Tls:TrustedIssuers")]
    [InlineData("expired", "has expired")]
    public async Task GatewayPort_ShownNoGoodCertificate_TurnsTheConnectionAway(string shown, string reason)
    {
        var silo = await StartSiloAsync();
        using var certificate = Certificate(shown, "billing");

        Assert.False(await IsAcceptedAsync(silo.GatewayPort, certificate));
        await Eventually.TrueAsync(
            () => _log.Lines.Any(line =>
                line.StartsWith("Rejected a connection", StringComparison.Ordinal) && line.Contains(reason, StringComparison.Ordinal)),
            reason);
    }

    [LongFact]
    public async Task SiloPort_ShownASilosCertificate_Answers()
    {
        var silo = await StartSiloAsync();
        using var certificate = _certificates.Open("silo");

        Assert.True(await IsAcceptedAsync(silo.SiloPort, certificate));
    }

    [LongestFact]
    public async Task Client_OfAnotherIssuer_ReportsWhoseCertificateWasRefused()
    {
        await StartSiloAsync();
        _others.Issue("billing");

        var failure = await FailureAsync(TestCertificates.Settings(_others.File("billing"), _certificates.Issuer));

        Assert.Contains("may not accept this program's certificate", failure, StringComparison.Ordinal);
        Assert.Contains("CN=billing, issued by CN=Cluster issuer", failure, StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task Client_ThatTrustsAnotherIssuer_ReportsWhoseCertificateItRefused()
    {
        await StartSiloAsync();
        _certificates.Issue("billing");
        _others.Issue("billing");

        var failure = await FailureAsync(TestCertificates.Settings(_certificates.File("billing"), _others.Issuer));

        Assert.Contains("This program does not accept the silo's certificate (CN=silo", failure, StringComparison.Ordinal);
        Assert.Contains("its issuer is not in Cluster:Tls:TrustedIssuers", failure, StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task Client_WithoutTls_GetsAnErrorNamingTheSetting()
    {
        await StartSiloAsync();

        Assert.Contains("If its silos require TLS, set Cluster:Tls.", await FailureAsync([]), StringComparison.Ordinal);
        Assert.Contains(_log.Lines, line => line.Contains("it is not encrypted", StringComparison.Ordinal));
    }

    [LongFact]
    public async Task Silo_WithAClientsCertificate_DoesNotStartAndNamesTheKey()
    {
        var failure = await Assert.ThrowsAsync<ClusterException>(
            () => _cluster.StartSiloAsync("one", settings: _certificates.Issue("billing")));

        Assert.StartsWith("Cluster:Tls:CertificateFile: ", failure.Message, StringComparison.Ordinal);
        Assert.Contains("a silo needs a certificate for the DNS name 'silo'", failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', failure.Message);
    }

    [LongestFact]
    public async Task RunningCluster_ChangesItsIssuer_WithoutARestart()
    {
        var old = _certificates.Issue("silo");
        await _cluster.StartSiloAsync("one", settings: old);
        _others.Issue("billing");
        _others.Issue("silo");

        // Trust both issuers, then replace the certificate, then remove the old issuer.
        File.AppendAllText(_certificates.Issuer, File.ReadAllText(_others.Issuer));
        await WorkAsync(
            await _cluster.StartClientAsync(settings: TestCertificates.Settings(_others.File("billing"), _certificates.Issuer)));
        File.Copy(_others.File("silo"), _certificates.File("silo"), overwrite: true);
        await WorkAsync(await _cluster.StartClientAsync(settings: TestCertificates.Settings(_others.File("billing"), _others.Issuer)));
        File.Copy(_others.Issuer, _certificates.Issuer, overwrite: true);

        await _cluster.StartSiloAsync("two", settings: TestCertificates.Settings(_others.File("silo"), _others.Issuer));
        await WorkAsync(await _cluster.StartClientAsync(settings: TestCertificates.Settings(_others.File("billing"), _others.Issuer)));
    }

    /// <summary>Each silo restarts once per mode. A client without TLS keeps working until the silos require TLS.</summary>
    [LongestFact]
    public async Task RunningCluster_MovesToTls_WithoutAnError()
    {
        IHost?[] silos = [await _cluster.StartSiloAsync("silo-0"), await _cluster.StartSiloAsync("silo-1")];
        var clear = await _cluster.StartClientAsync();
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancelled);
        var work = Task.Run(
            async () =>
            {
                var rounds = 0;
                for (; !end.IsCancellationRequested; rounds++)
                    await WorkAsync(clear);

                return rounds;
            },
            Cancelled);

        await RestartAllAsync("Accept");
        await RestartAllAsync("Offer");
        await end.CancelAsync();
        Assert.True(await work > 0);

        var encrypted = await _cluster.StartClientAsync(settings: _certificates.Issue("billing"));
        await RestartAllAsync("Require");
        await WorkAsync(encrypted);

        async Task RestartAllAsync(string mode)
        {
            var settings = _certificates.Issue("silo", mode);
            for (var i = 0; i < silos.Length; i++)
            {
                await _cluster.StopAsync(silos[i]!);
                silos[i] = await _cluster.StartSiloAsync($"silo-{i}", settings: settings);
            }
        }
    }

    /// <summary>Acquires enough locks to reach every silo.</summary>
    private static async Task WorkAsync(ClusterClient client)
    {
        for (var i = 0; i < 20; i++)
        {
            await using var held = await client.Locks.AcquireAsync($"tls/{i}", Cancelled);
        }
    }

    /// <summary>Connects with the given certificate, and waits until the silo sends data or closes the connection.</summary>
    private async Task<bool> IsAcceptedAsync(int port, X509Certificate2? certificate)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port, Cancelled);
        await using var tls = new SslStream(client.GetStream());
        using var issuer = X509CertificateLoader.LoadCertificateFromFile(_certificates.Issuer);
        try
        {
            await tls.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = "silo",
                    CertificateChainPolicy = new X509ChainPolicy
                    {
                        TrustMode = X509ChainTrustMode.CustomRootTrust,
                        CustomTrustStore = { issuer },
                        RevocationMode = X509RevocationMode.NoCheck,
                    },
                    ClientCertificateContext = certificate is null
                        ? null
                        : SslStreamCertificateContext.Create(certificate, null, offline: true),
                },
                Cancelled);
            return await tls.ReadAsync(new byte[1], Cancelled) > 0;
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            return false;
        }
    }

    private async Task<EndpointOptions> StartSiloAsync()
    {
        var host = await _cluster.StartSiloAsync(
            "one", silo => silo.Services.AddSingleton<ILoggerProvider>(_log), _certificates.Issue("silo"));
        return host.Services.GetRequiredService<IOptions<EndpointOptions>>().Value;
    }

    private X509Certificate2? Certificate(string shown, string name)
    {
        switch (shown)
        {
            case "no certificate":
                return null;
            case "another issuer's":
                _others.Issue(name);
                return _others.Open(name);
            case "expired":
                _certificates.Issue(name, time: TestCertificates.Past);
                return _certificates.Open(name);
            default:
                _certificates.Issue("billing");
                return _certificates.Open("billing");
        }
    }

    private async Task<string> FailureAsync(Dictionary<string, string?> settings) => (await Assert.ThrowsAsync<ClusterUnreachableException>(
        () => _cluster.StartClientAsync(options => options.ConnectTimeout = TimeSpan.FromSeconds(8), settings))).Message;
}
