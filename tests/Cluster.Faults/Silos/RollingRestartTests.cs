using Cluster.Faults.Locks;
using Cluster.Faults.Registers;
using Cluster.Locks;
using Cluster.Registers;
using Cluster.TestKit.Histories;
using Cluster.TestKit.Silos;

namespace Cluster.Faults.Silos;

/// <summary>Silos with the same protocol number are replaced one by one while clients use registers and locks.</summary>
public sealed class RollingRestartTests(ITestOutputHelper output)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task Silos_ReplacedOneAtATimeUnderLoad_LoseNoWriteAndNoLease()
    {
        await using var cluster = await NodeCluster.ShippedAsync();
        await cluster.StartAsync(ThreeSilos.Names[0]);
        await Task.WhenAll(ThreeSilos.Names[1..].Select(cluster.StartAsync));
        await SettleAsync();

        var client = await cluster.ConnectAsync();
        await client.Registers.Get<string>("untouched").WriteAsync("kept", cancellationToken: Token);
        await using var registers = new RegisterLoad([client.Registers], "replaced", 12, 8, RegisterDurability.Durable, 30);
        using var resource = new FencedResourceServer();
        using var folder = new TemporaryFolder();
        using var locks = new LockFaultRun(cluster, resource, folder, 8, 2);
        locks.StartClient(0);
        locks.StartClient(1);
        await WorkAsync("the start");
        var shared = new LockLeaseRequest("leased") { Mode = LockMode.Shared, Duration = TimeSpan.FromHours(1), Timeout = MaxWait };
        var stored = await client.Locks.TryAcquireLeaseAsync(shared, Token);

        foreach (var name in ThreeSilos.Names)
        {
            await cluster.Node(name).StopAsync();
            await cluster.StartAsync(name);
            await SettleAsync();
            await WorkAsync($"the replacement of {name}");
        }

        Assert.NotNull(await client.Locks.RenewLeaseAsync(shared.Name, stored!.Id, Token));

        await registers.StopAsync();
        var history = locks.Stop();
        output.WriteLine($"{registers.Answered} operations answered, {registers.Failed} failed or unknown; {locks.Describe(history)}");
        Assert.Null(LinearizabilityChecker.Check(registers.Events));
        Assert.Empty(LockHistoryChecker.Check(history.Entries));
        var untouched = await client.Registers.Get<string>("untouched").ReadAsync(cancellationToken: Token);
        Assert.Equal("kept", untouched.Value);

        async Task WorkAsync(string after)
        {
            var since = RegisterLoad.Now();
            await Eventually.TrueAsync(() => registers.ResumedAfter(since) is not null, $"every register works after {after}");
            await Eventually.TrueAsync(() => locks.AreAllGrantedSince(since), $"every lock is granted after {after}");
        }

        async Task SettleAsync()
        {
            foreach (var node in cluster.Nodes)
            {
                (string Status, string Reasons)? health = null;
                await Eventually.TrueAsync(
                    async () => (health = await node.ReadHealthAsync()) is { Status: "Healthy" },
                    () => $"{node.Name} has settled; its health is {health}");
            }
        }
    }
}
