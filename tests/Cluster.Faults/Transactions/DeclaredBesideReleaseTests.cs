using Cluster.TestKit.Histories;
using Cluster.TestKit.Silos;

namespace Cluster.Faults.Transactions;

/// <summary>A silo of the first release cannot read lent states, so the sequencer returns them when one joins.</summary>
public sealed class DeclaredBesideReleaseTests
{
    [Fact]
    public async Task Accounts_BorrowedWhenASiloOfTheFirstReleaseJoins_WorkBesideNewOnes()
    {
        var release = Environment.GetEnvironmentVariable("CLUSTER_FIRST_RELEASE");
        Assert.SkipWhen(release is null, "It needs a build of the first release in CLUSTER_FIRST_RELEASE, as .ci/full makes it.");
        await using var cluster = NodeCluster.Embedded().Running(NodeProcess.AssemblyOf("tests", "Cluster.Bank"));
        await cluster.StartAsync("silo-1");
        await Task.WhenAll(cluster.StartAsync("silo-2"), cluster.StartAsync("silo-3"));
        var client = await cluster.ConnectAsync();
        await DeclaredLoad.OpenAsync(client);
        await using var load = new DeclaredLoad([client], 16) { IsDeclaredOnly = true };
        await Eventually.TrueAsync(() => DeclaredLoad.IsBorrowingAsync(client), "the sequencer borrows accounts");

        await cluster.Running(Path.Combine(release, "tests/Cluster.Bank/bin/Debug/net10.0/Cluster.Bank.dll")).StartAsync("silo-4");
        await CommitAsync("declared transfers", 500);
        await Eventually.TrueAsync(async () => !await DeclaredLoad.IsBorrowingAsync(client), "the sequencer has returned the accounts");

        // The killed silo's accounts move to the other silos, including the old one.
        cluster.Node("silo-1").Kill();
        load.IsDeclaredOnly = false;
        await CommitAsync("transfers", 100);
        await load.StopAsync();

        Assert.Empty(load.Violations);
        Assert.Empty(load.Compare(await DeclaredLoad.BalancesAsync(client)));
        Assert.Null(ListAppendChecker.Check(load.History));

        Task CommitAsync(string kind, int more)
        {
            var enough = load.Count(kind) + more;
            return Eventually.TrueAsync(() => load.Count(kind) >= enough, $"{kind} commit");
        }
    }
}
