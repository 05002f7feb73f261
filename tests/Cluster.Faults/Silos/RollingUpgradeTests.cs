using Cluster.Faults.Locks;
using Cluster.Faults.Registers;
using Cluster.Locks;
using Cluster.Registers;
using Cluster.TestKit.Histories;
using Cluster.TestKit.Silos;

namespace Cluster.Faults.Silos;

/// <summary>The silos of a release are replaced one by one while clients use registers and locks.</summary>
public sealed class RollingUpgradeTests(ITestOutputHelper output)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The first silo by name manages the register map, so the order decides which version does that while both run.</summary>
    /// <remarks>With more than three silos, the shards move to copysets after the last upgrade.</remarks>
    [Theory]
    [InlineData("CLUSTER_FIRST_RELEASE", false)]
    [InlineData("CLUSTER_SECOND_RELEASE", false)]
    [InlineData("CLUSTER_SECOND_RELEASE", true)]
    [InlineData("CLUSTER_THIRD_RELEASE", false)]
    [InlineData("CLUSTER_THIRD_RELEASE", true)]
    [InlineData("CLUSTER_THIRD_RELEASE", false, 5)]
    [InlineData("CLUSTER_FOURTH_RELEASE", false)]
    [InlineData("CLUSTER_FOURTH_RELEASE", true)]
    public async Task SilosOfARelease_ReplacedAndKilledUnderLoad_WorkBesideNewOnes(string variable, bool isLastFirst, int silos = 3)
    {
        var release = Environment.GetEnvironmentVariable(variable);
        Assert.SkipWhen(release is null, $"It needs a build of the release in {variable}, as .ci/full makes it.");
        Assert.SkipWhen(isLastFirst && LongestFactAttribute.WhySkipped is not null, LongestFactAttribute.WhySkipped ?? "");
        var old = Path.Combine(release, "src/Cluster.Node/bin/Debug/net10.0/Cluster.Node.dll");
        string[] names = [.. Enumerable.Range(1, silos).Select(number => $"silo-{number}")];
        string[] order = isLastFirst ? [.. Enumerable.Reverse(names)] : names;
        var isRecent = variable is "CLUSTER_THIRD_RELEASE" or "CLUSTER_FOURTH_RELEASE";
        await using var cluster = isRecent ? await NodeCluster.ShippedAsync() : NodeCluster.Embedded();
        await cluster.Running(old).StartAsync(names[0]);
        await Task.WhenAll(names[1..].Select(cluster.StartAsync));
        await SettleAsync();

        var client = await cluster.ConnectAsync();
        await client.Registers.Get<string>("untouched").WriteAsync("kept", cancellationToken: Token);
        await using var registers = new RegisterLoad([client.Registers], "upgraded", 12, 8, RegisterDurability.Durable, 30);
        using var resource = new FencedResourceServer();
        using var folder = new TemporaryFolder();
        using var locks = new LockFaultRun(cluster, resource, folder, 8, 2);
        locks.StartClient(0);
        locks.StartClient(1);
        await WorkAsync("the start of the old silos");

        await ReplaceAsync(order[0]);
        var shared = new LockLeaseRequest("leased") { Mode = LockMode.Shared, Duration = TimeSpan.FromHours(1), Timeout = MaxWait };
        if (variable != "CLUSTER_FOURTH_RELEASE")
            await Assert.ThrowsAsync<LockRefusedException>(() => client.Locks.TryAcquireLeaseAsync(shared, Token));
        await KillAsync(order[2], old);
        await KillAsync(order[0], NodeProcess.NodeAssembly());
        foreach (var name in order[1..])
            await ReplaceAsync(name);
        var stored = await client.Locks.TryAcquireLeaseAsync(shared, Token);
        await KillAsync(order[1], NodeProcess.NodeAssembly());
        Assert.NotNull(await client.Locks.RenewLeaseAsync(shared.Name, stored!.Id, Token));

        await registers.StopAsync();
        var history = locks.Stop();
        output.WriteLine($"{registers.Answered} operations answered, {registers.Failed} failed or unknown; {locks.Describe(history)}");
        Assert.Null(LinearizabilityChecker.Check(registers.Events));
        Assert.Empty(LockHistoryChecker.Check(history.Entries));
        var untouched = await client.Registers.Get<string>("untouched").ReadAsync(cancellationToken: Token);
        Assert.Equal("kept", untouched.Value);

        async Task ReplaceAsync(string name)
        {
            await cluster.Node(name).StopAsync();
            await cluster.Running(NodeProcess.NodeAssembly()).StartAsync(name);
            await SettleAsync();
            await WorkAsync($"the upgrade of {name}");
            if (!isRecent)
                return;

            await Task.WhenAll(Enumerable.Range(0, 12).Select(number => $"{name}/{number}").Select(async leased =>
            {
                var lease = await client.Locks.TryAcquireLeaseAsync(leased, MaxWait, cancellationToken: Token);
                Assert.True(await client.Locks.ReleaseLeaseAsync(leased, lease!.Id, Token));
                Assert.Null(await client.Locks.RenewLeaseAsync(leased, lease.Id, Token));
            }));
        }

        async Task KillAsync(string name, string program)
        {
            cluster.Node(name).Kill();
            await WorkAsync($"the death of {name}");
            await cluster.Running(program).StartAsync(name);
            await SettleAsync();
        }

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
