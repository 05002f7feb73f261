using Cluster.TestKit.Histories;
using Cluster.TestKit.Silos;

namespace Cluster.Faults.Transactions;

/// <summary>A silo of 0.4.0 takes no calls over links and gives no grace, so one transaction meets both ways.</summary>
public sealed class BankBesideReleaseTests
{
    private const int Accounts = 200;
    private const int Workers = 16;

    [LongestFact]
    public async Task Accounts_OnASiloOfTheFourthRelease_WorkBesideNewOnes()
    {
        var release = Environment.GetEnvironmentVariable("CLUSTER_FOURTH_RELEASE");
        Assert.SkipWhen(release is null, "It needs a build of the fourth release in CLUSTER_FOURTH_RELEASE, as .ci/full makes it.");
        await using var cluster = NodeCluster.Embedded();
        await cluster.Running(Path.Combine(release, "tests/Cluster.Bank/bin/Debug/net10.0/Cluster.Bank.dll")).StartAsync("silo-1");
        cluster.Running(NodeProcess.AssemblyOf("tests", "Cluster.Bank"));
        foreach (var silo in await Task.WhenAll(cluster.StartAsync("silo-2"), cluster.StartAsync("silo-3")))
            await Eventually.TrueAsync(async () => await silo.ReadHealthAsync() is { Status: "Healthy" }, $"{silo.Name} has caught up");
        var client = await cluster.ConnectAsync();
        await BankLoad.OpenAsync(client, 1, Accounts);
        await using var load = new BankLoad([client], 1, Accounts, Workers);

        await CommitAsync();
        cluster.Node("silo-2").Kill();
        await CommitAsync();
        await load.StopAsync();

        await load.SnapshotAsync(Workers, TimeSpan.FromMinutes(1));
        Assert.Empty(BankHistoryChecker.Check(load.History.Entries, Accounts, BankLoad.Opening));

        Task CommitAsync()
        {
            var enough = load.Count("transfers") + 500;
            return Eventually.TrueAsync(() => load.Count("transfers") >= enough, "transfers commit");
        }
    }
}
