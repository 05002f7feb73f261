using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Cluster.Silo.Membership;
using Cluster.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;

namespace Cluster.Tests.Membership;

/// <summary>A silo calls an incarnation whose port another process has taken.</summary>
public sealed class IncarnationCheckTests : IAsyncLifetime
{
    private readonly EmbeddedCluster _cluster = new();
    private IServiceProvider _caller = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ISiloPing Ping => _caller.GetRequiredService<ISiloPing>();

    public async ValueTask InitializeAsync() => _caller = (await _cluster.StartSiloAsync("silo-1")).Services;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongestFact]
    public async Task Connection_ThatReachesTheSuccessor_IsRefused()
    {
        var (former, successor) = await StartSuccessorAsync();

        // On a busy machine, an attempt may time out before the successor has answered.
        var failure = await Eventually.GivesAsync(
            async () => $"{await Record.ExceptionAsync(() => Ping.PingAsync(former))}",
            text => !text.Contains("timed out", StringComparison.Ordinal) && !text.Contains("will retry", StringComparison.Ordinal));

        Assert.Contains($"{successor} has its port", failure, StringComparison.Ordinal);
        await Ping.PingAsync(successor);
    }

    [LongestTheory]
    [InlineData(100)]
    [InlineData(-1)]
    [InlineData(int.MaxValue)]
    public async Task Connection_WithoutAWholePreamble_FailsItsCall(int length)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var silo = SiloAddress.New((IPEndPoint)listener.LocalEndpoint, 1);
        await RecordAsync(silo, SiloStatus.Created);
        var call = Ping.PingAsync(silo);
        using var socket = await listener.AcceptSocketAsync(Token).AsTask().WaitAsync(TimeSpan.FromMinutes(1), Token);
        var start = new byte[8];
        BinaryPrimitives.WriteInt32LittleEndian(start, length);
        await socket.SendAsync(start, Token);

        await Assert.ThrowsAsync<OrleansMessageRejectionException>(() => call);
    }

    [LongestFact]
    public async Task Calls_ToTheSuccessor_AreAllAnswered_WhileOrleansClosesTheConnectionsOfTheDead()
    {
        var (former, successor) = await StartSuccessorAsync();
        Assert.NotNull(await Record.ExceptionAsync(() => Ping.PingAsync(former)));
        await RecordAsync(former, SiloStatus.Dead);

        // Orleans closes a dead silo's connections after 10 s of real time. It does not use a TimeProvider for this.
        var end = Task.Delay(TimeSpan.FromSeconds(13), Token);
        var failures = await Task.WhenAll(Enumerable.Range(0, 64).Select(async _ => await Record.ExceptionAsync(async () =>
        {
            while (!end.IsCompleted)
                await Ping.PingAsync(successor);
        })));

        Assert.All(failures, Assert.Null);
    }

    private async Task<(SiloAddress Former, SiloAddress Successor)> StartSuccessorAsync()
    {
        var successor = (await _cluster.StartSiloAsync("silo-2")).Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        var former = SiloAddress.New(successor.Endpoint, successor.Generation - 1);
        await RecordAsync(former, SiloStatus.Created);
        return (former, successor);
    }

    /// <summary>Orleans connects only to silos in the table. It neither probes nor evicts one whose status is Created.</summary>
    private async Task RecordAsync(SiloAddress silo, SiloStatus status)
    {
        var (table, now) = (_caller.GetRequiredService<IMembershipTable>(), TimeProvider.System.GetUtcNow().UtcDateTime);
        var row = new MembershipEntry
        {
            SiloAddress = silo,
            SiloName = "silo-2",
            HostName = "localhost",
            Status = status,
            StartTime = now,
            IAmAliveTime = now,
        };
        var all = await table.ReadAllAsync(Token);
        Assert.True(all.TryGet(silo) is { } known
            ? await table.UpdateRowAsync(row, known.Item2, all.Version.Next(), Token)
            : await table.InsertRowAsync(row, all.Version.Next(), Token));
        await _caller.GetRequiredService<IClusterMembershipService>().Refresh(cancellationToken: Token);
    }
}
