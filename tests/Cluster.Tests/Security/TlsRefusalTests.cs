using System.IO.Pipelines;
using System.Net;
using Cluster.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Security;

public sealed class TlsRefusalTests
{
    [Fact]
    public async Task Refusal_AfterAHandshakeThatEndedEarly_StillNamesTheCertificateThatWasRefused()
    {
        using var certificates = new TestCertificates();
        using var others = new TestCertificates();
        await using var services = new ServiceCollection().AddLogging().BuildServiceProvider();
        var silo = Tls(certificates.Issue("silo"), isSilo: true);
        certificates.Issue("billing");
        others.Issue("billing");
        var client = Tls(TestCertificates.Settings(certificates.File("billing"), others.Issuer), isSilo: false);

        await ConnectAsync(Middleware(silo.TakeFromClients));
        await ConnectAsync(_ => Task.CompletedTask);

        Assert.StartsWith("This program does not accept the silo's certificate (CN=silo", client.Refusal, StringComparison.Ordinal);

        ConnectionDelegate Middleware(Action<IConnectionBuilder> add)
        {
            var builder = new ConnectionBuilder(services);
            add(builder);
            return builder.Build();
        }

        Task ConnectAsync(ConnectionDelegate server)
        {
            var (there, back) = (new Pipe(), new Pipe());
            return Task.WhenAll(
                RunAsync(Middleware(client.Open), new Ends(back.Reader, there.Writer)),
                RunAsync(server, new Ends(there.Reader, back.Writer)));
        }
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public async Task Handshake_ThatEndsWithoutAnAnswer_IsBlamedOnCertificatesOnlyIfItEndedAtOnce(int seconds, bool isRefusal)
    {
        using var certificates = new TestCertificates();
        await using var services = new ServiceCollection().AddLogging().BuildServiceProvider();
        var (time, there, back, builder) = (new FakeTimeProvider(), new Pipe(), new Pipe(), new ConnectionBuilder(services));
        var client = Tls(certificates.Issue("billing"), isSilo: false, time);
        client.Open(builder);

        var connecting = RunAsync(builder.Build(), new Ends(back.Reader, there.Writer));
        time.Advance(TimeSpan.FromSeconds(seconds));
        await back.Writer.CompleteAsync();
        await connecting;

        Assert.Equal((isRefusal, !isRefusal), (client.Refusal is not null, client.Stall is not null));
        Assert.Equal(isRefusal, (client.Refusal ?? client.Stall)!.Contains("certificate", StringComparison.Ordinal));
    }

    private static async Task RunAsync(ConnectionDelegate side, Ends ends)
    {
        await using var connection =
            new DefaultConnectionContext { Transport = ends, RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, 1) };
        await side(connection);
        await ends.Output.CompleteAsync();
    }

    private static TlsConnections Tls(Dictionary<string, string?> settings, bool isSilo, TimeProvider? time = null) => new(
        new TlsCredentials(
            TlsSettings.From(new ConfigurationBuilder().AddInMemoryCollection(settings).Build())!,
            isSilo,
            TimeProvider.System,
            NullLogger<TlsCredentials>.Instance),
        time ?? TimeProvider.System,
        NullLogger<TlsConnections>.Instance);

    private sealed record Ends(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
