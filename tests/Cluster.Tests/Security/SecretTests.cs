using System.Net;
using System.Net.Sockets;
using Cluster.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;

namespace Cluster.Tests.Security;

/// <summary>A silo on SQLite with default settings, and programs that know where it listens.</summary>
public sealed class SecretTests(SecretTests.Silo silo) : IClassFixture<SecretTests.Silo>
{
    private const string Key = "Cluster:Secret";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string SecretPath => $"{silo.Cluster.Database}-secret";

    [Fact]
    public async Task Client_OfTheOwner_FindsTheSecret_InAFileThatOnlyTheOwnerReads()
    {
        var client = await silo.Cluster.StartClientAsync();

        Assert.NotEmpty(await client.Silos.ListAsync(cancellationToken: Token));
        Assert.Matches("^[0-9a-f]{32}$", await File.ReadAllTextAsync(SecretPath, Token));
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(SecretPath));
    }

    [Theory]
    [InlineData("Off", "requires a secret, and this client has none")]
    [InlineData("short", "Cluster:Secret needs at least 32 random characters")]
    public async Task Client_WithoutASecret_IsRefusedAtOnce(string secret, string reason)
    {
        var refused = await Assert.ThrowsAsync<ClusterException>(() => silo.Cluster.StartClientAsync(settings: new() { [Key] = secret }));

        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public Task Client_WithAnotherSecret_IsRefused() =>
        RefusedAsync(() => silo.Cluster.StartClientAsync(Impatient, new() { [Key] = new('x', 32) }));

    /// <summary>Another account can take the port of a silo that has exited, while clients still have its address.</summary>
    [LongFact]
    public async Task Client_ThatReachesTheSiloThroughAnotherPort_IsRefused()
    {
        await using var relay = new Streams.TcpRelay(new IPEndPoint(IPAddress.Loopback, silo.Endpoints.GatewayPort));

        await RefusedAsync(() => silo.Cluster.StartHostAsync(builder => builder.Services.AddCluster(builder.Configuration, Impatient)
            .AddSingleton<IGatewayListProvider>(new TestKit.Silos.OneGateway(relay.EndPoint))));
    }

    /// <summary>The peer has no secret, and returns the silo's own challenge and proof.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Peer_ThatEchoesTheSilo_LosesItsConnection_BeforeOrleansSpeaks(bool isGateway)
    {
        using var peer = new TcpClient();
        await peer.ConnectAsync(IPAddress.Loopback, isGateway ? silo.Endpoints.GatewayPort : silo.Endpoints.SiloPort, Token);
        var stream = peer.GetStream();
        foreach (var length in (int[])[33, 49])
        {
            var frame = new byte[length];
            await stream.ReadExactlyAsync(frame, Token);
            await stream.WriteAsync(frame, Token);
        }

        Assert.Equal(0, await stream.ReadAsync(new byte[1], Token).AsTask().WaitAsync(TimeSpan.FromMinutes(1), Token));
    }

    [LongFact]
    public async Task Silo_WithoutTheSecret_FailsToStart()
    {
        var refused = await Assert.ThrowsAsync<ClusterException>(
            () => silo.Cluster.StartSiloAsync("silo-2", settings: new() { [Key] = "Off" }));

        Assert.Contains("requires a secret, and this silo has none", refused.Message, StringComparison.Ordinal);
    }

    private static void Impatient(ClusterClientOptions client) => client.ConnectTimeout = TimeSpan.FromSeconds(1);

    /// <summary>On a busy machine, an attempt may time out before the check.</summary>
    private static Task RefusedAsync(Func<Task> connect) => Eventually.TrueAsync(
        async () => (await Assert.ThrowsAsync<ClusterUnreachableException>(connect)).Message
            .Contains("has another secret", StringComparison.Ordinal),
        "the client says why it cannot connect");

    public sealed class Silo : IAsyncLifetime
    {
        public EmbeddedCluster Cluster { get; } = new();

        public EndpointOptions Endpoints { get; private set; } = null!;

        public async ValueTask InitializeAsync() =>
            Endpoints = (await Cluster.StartSiloAsync("silo-1")).Services.GetRequiredService<IOptions<EndpointOptions>>().Value;

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }
}
