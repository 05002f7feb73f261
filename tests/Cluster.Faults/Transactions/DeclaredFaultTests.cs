using System.Diagnostics;
using System.Globalization;
using Cluster.TestKit.Histories;
using Cluster.TestKit.Silos;
using Cluster.Transactions;
using Cluster.Transactions.Declared;
using Orleans.Runtime;

namespace Cluster.Faults.Transactions;

/// <summary>
/// Runs declared and ordinary transactions over a few hot accounts while silo processes are killed, including the sequencer's. Every second
/// kill happens while accounts are borrowed. Each transaction must take effect once, snapshots must have the same total, and the combined
/// history must be strictly serializable. CLUSTER_DECLARED_FAULTS_SECONDS (60 at full size) sets how long the kills continue.
/// </summary>
[Collection(BankSilos.Name)]
public sealed class DeclaredFaultTests(BankSilos silos, ITestOutputHelper output) : IAsyncDisposable
{
    private const int Workers = 16;

    private static TimeSpan Duration => TimeSpan.FromSeconds(
        Environment.GetEnvironmentVariable("CLUSTER_DECLARED_FAULTS_SECONDS") is { Length: > 0 } value
            ? int.Parse(value, CultureInfo.InvariantCulture)
            : 5);

    public ValueTask DisposeAsync() => silos.LeaveAsync();

    [LongestFact]
    public async Task SilosKilledAtRandom_EachIsCarriedOutOnce_AndHistoriesAreStrictlySerializable()
    {
        var cluster = await silos.StandAsync();
        var clients = await Task.WhenAll(cluster.ConnectAsync(), cluster.ConnectAsync());
        await DeclaredLoad.OpenAsync(clients[0]);
        await using var load = new DeclaredLoad(clients, Workers);
        string[] kinds = ["declared transfers", "declared list transactions", "transfers", "list transactions"];
        await Eventually.TrueAsync(() => kinds.All(kind => load.Count(kind) > 20), "transactions of both kinds commit");

        // Kill the sequencer's silo first, because all declared transactions depend on it.
        var (sequencer, running) = (await SequencersSiloAsync(cluster, clients[0]), Stopwatch.StartNew());
        var order = cluster.Nodes.Select(silo => silo.Name).OrderBy(name => name == sequencer ? 0 : 1).ToArray();
        for (var kills = 0; kills < FullSize.OneOrAll(order).Count() || running.Elapsed < Duration; kills++)
        {
            var silo = cluster.Node(order[kills % order.Length]);
            if (kills % 2 == 0)
            {
                load.IsDeclaredOnly = true;
                await Eventually.TrueAsync(() => DeclaredLoad.IsBorrowingAsync(clients[0]), "the sequencer borrows accounts");
            }

            output.WriteLine($"{running.Elapsed.TotalSeconds:0.0} s: kill -9 {silo.Name}; {load.Summary}");
            silo.Kill();
            load.IsDeclaredOnly = false;
            var before = kinds.Select(load.Count).ToArray();
            await Eventually.TrueAsync(() => kinds.Zip(before).All(kind => load.Count(kind.First) > kind.Second + 5),
                "transactions of both kinds commit with two silos");
            output.WriteLine($"{running.Elapsed.TotalSeconds:0.0} s: both kinds commit");
            await cluster.StartAsync(silo.Name);
            before = [.. kinds.Select(load.Count)];
            await Eventually.TrueAsync(() => kinds.Zip(before).All(kind => load.Count(kind.First) > kind.Second + 10),
                "transactions of both kinds commit with three silos");
        }

        await load.StopAsync();
        output.WriteLine(load.Summary);
        Assert.Empty(load.Violations);
        Assert.True(load.Count("audits") > 0, "No audit was made.");
        var balances = await BalancesAsync(cluster, clients[1]);
        Assert.Equal(DeclaredLoad.Accounts * DeclaredLoad.Opening, balances.Sum());
        Assert.Empty(load.Compare(balances));
        Assert.Null(ListAppendChecker.Check(load.History));
        await Eventually.TrueAsync(
            async () => (await clients[0].Transactions.UndecidedAsync(TimeSpan.Zero, TestContext.Current.CancellationToken)).Count == 0,
            "nothing is left undecided");
    }

    /// <summary>Reads the balances. If the read aborts, prints the silos' health and the undecided transactions.</summary>
    private async Task<IReadOnlyList<long>> BalancesAsync(NodeCluster cluster, ClusterClient client)
    {
        try
        {
            return await DeclaredLoad.BalancesAsync(client);
        }
        catch (TransactionAbortedException)
        {
            foreach (var node in cluster.Nodes)
                output.WriteLine($"{node.Name}: {(node.HasExited ? "has ended" : (await node.ReadHealthAsync()).ToString())}");
            foreach (var undecided in await client.Transactions.UndecidedAsync(TimeSpan.Zero, TestContext.Current.CancellationToken))
                output.WriteLine($"undecided: {undecided}");
            throw;
        }
    }

    private static async Task<string> SequencersSiloAsync(NodeCluster cluster, ClusterClient client)
    {
        var address = await client.Grains.GetGrain<IManagementGrain>(0).GetActivationAddress(client.Grains.GetGrain<IDeclaredSequencer>(0));
        return cluster.NodeAt(address!.Endpoint.Port).Name;
    }
}
