using System.Buffers.Binary;
using System.Net.Sockets;
using Cluster.Messaging.Hosting;
using Cluster.Silo.Storage;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Runtime;

namespace Cluster.Tests.Messaging;

/// <summary>Silos and clients meet a process with another protocol number, or with none.</summary>
public sealed class ProtocolTests : IAsyncLifetime
{
    private const string Step = "stop all silos, start them with the new version, and update the Cluster packages of all clients";
    private const int Later = ProtocolCheck.Current + 1;

    private readonly EmbeddedCluster _cluster = new();
    private readonly CollectedLog _log = new();
    private IHost _silo = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() =>
        _silo = await _cluster.StartSiloAsync("silo-1", silo => silo.Services.AddSingleton<ILoggerProvider>(_log));

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _log.Dispose();
    }

    [LongFact]
    public async Task Client_WithAnotherNumber_FailsAtOnce_AndBothSidesSayWhy()
    {
        var refused = await Assert.ThrowsAsync<ClusterException>(() => _cluster.StartHostAsync(builder => builder.Services
            .AddCluster(builder.Configuration, client => client.ConnectTimeout = TimeSpan.FromHours(1))
            .AddSingleton(LaterProtocol("client"))));

        Assert.Matches($"The silo at .* speaks protocol {ProtocolCheck.Current}. This client .* speaks protocol {Later}", refused.Message);
        Assert.Contains(Step, refused.Message, StringComparison.Ordinal);
        await LoggedAsync($"speaks protocol {Later}. This silo runs Cluster");
    }

    [LongestFact]
    public async Task PlainOrleansClient_OfASiloWithTheApplicationsGrains_CallsOtherGrains_ButNoneOfClusters()
    {
        var host = await _cluster.StartHostAsync(builder => builder.UseOrleansClient());
        var grains = host.Services.GetRequiredService<IClusterClient>();

        Assert.Single(await grains.GetGrain<IManagementGrain>(0).GetHosts());
        var latch = new ClusterClient(grains).Locks.CountDownLatch("plain");
        var refused = await Assert.ThrowsAsync<ClusterException>(() => latch.TrySetCountAsync(3, Token));

        Assert.Contains("states no protocol, so it runs Cluster 0.5.0 or earlier", refused.Message, StringComparison.Ordinal);
        Assert.Contains(Step, refused.Message, StringComparison.Ordinal);
        await LoggedAsync(refused.Message);
        Assert.True(await (await _cluster.StartClientAsync()).Locks.CountDownLatch("plain").TrySetCountAsync(5, Token));
    }

    [LongestFact]
    public async Task Silo_WithAnotherNumber_FailsToStart_AndLeavesTheStorageFormat()
    {
        var database = _silo.Services.GetServices<GrainDatabase>().Single();
        await using var lower = database.Source.CreateCommand("UPDATE ClusterStorage SET Format = 3");
        await lower.ExecuteNonQueryAsync(Token);

        var refused = await Assert.ThrowsAsync<ClusterException>(
            () => _cluster.StartSiloAsync("silo-2", silo => silo.Services.AddSingleton(LaterProtocol("silo"))));

        Assert.Matches($"The silo at .* speaks protocol {ProtocolCheck.Current}. This silo .* speaks protocol {Later}", refused.Message);
        await using var format = database.Source.CreateCommand("SELECT Format FROM ClusterStorage");
        Assert.Equal(3L, await format.ExecuteScalarAsync(Token));
    }

    /// <summary>The peer sends this silo's own preamble back, cut to the fields that Orleans writes.</summary>
    [LongestFact]
    public async Task Silo_WithoutANumber_LosesItsConnection()
    {
        await using var open = new EmbeddedCluster();
        var silo = await open.StartSiloAsync(
            "silo-1", silo => silo.Services.AddSingleton<ILoggerProvider>(_log), new() { ["Cluster:Secret"] = "Off" });
        using var peer = new TcpClient();
        await peer.ConnectAsync(silo.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress.Endpoint, Token);
        var (stream, length) = (peer.GetStream(), new byte[sizeof(int)]);
        await stream.ReadExactlyAsync(length, Token);
        var preamble = new byte[BinaryPrimitives.ReadInt32LittleEndian(length)];
        await stream.ReadExactlyAsync(preamble, Token);
        var fields = preamble.AsSpan().IndexOf("ClusterProtocol"u8);
        BinaryPrimitives.WriteInt32LittleEndian(length, fields);

        await stream.WriteAsync((byte[])[.. length, .. preamble[..fields]], Token);

        Assert.Equal(0, await stream.ReadAsync(length, Token));
        await LoggedAsync("states no protocol");
    }

    private static ProtocolCheck LaterProtocol(string role) =>
        new(role, TimeProvider.System, NullLogger<ProtocolCheck>.Instance) { Number = Later };

    private Task LoggedAsync(string text) =>
        Eventually.TrueAsync(() => _log.Lines.Any(line => line.Contains(text, StringComparison.Ordinal)), $"the silo logs: {text}");
}
