using Cluster.Data;
using Cluster.TestKit.Silos;

namespace Cluster.Faults.Silos;

/// <summary>Kills silos under load. The timings go to the test output, and docs/reference/guarantees.md quotes them.</summary>
[Collection(ThreeSilos.Name)]
public sealed class SiloKillTests(ThreeSilos silos, ITestOutputHelper output) : IAsyncDisposable
{
    /// <summary>The call deadline (<see cref="ClusterClientOptions.CallTimeout"/>) plus a wide margin for a busy machine.</summary>
    private static readonly TimeSpan Bound = new ClusterClientOptions().CallTimeout + TimeSpan.FromSeconds(20);

    public ValueTask DisposeAsync() => silos.LeaveAsync();

    [LongestFact]
    public async Task EachSiloKilledInTurn_AsShipped_NoCallFailsOrOutlastsItsDeadline()
        => await KillEachInTurnAsync(await silos.StandAsync());

    [Fact]
    public async Task EachSiloKilledInTurn_OverTheEmbeddedDatabase_NoCallFailsOrOutlastsItsDeadline()
    {
        FullSize.SkipUnlessWanted("The other test shows it over Redis and PostgreSQL.");
        await using var cluster = NodeCluster.Embedded();
        await Task.WhenAll(ThreeSilos.Names.Select(cluster.StartAsync));
        await KillEachInTurnAsync(cluster);
    }

    private async Task KillEachInTurnAsync(NodeCluster cluster)
    {
        // Killing all three silos in turn hits every gateway and every grain. A single kill hits a third of the calls.
        var nodes = FullSize.OneOrAll(cluster.Nodes);
        var client = await cluster.ConnectAsync();
        await using var history = new CallHistory(
        [
            () => client.Silos.ListAsync(),
            () => client.Data.ListAsync(),

            // Separate grains, spread over the silos, so each kill takes down about a third of them.
            .. Enumerable.Range(0, 12).Select<int, Func<Task>>(number =>
                () => client.Grains.GetGrain<IJobGrain>($"no-such-job-{number}").GetStatusAsync(TimeSpan.Zero, CancellationToken.None)),
        ]);

        foreach (var node in nodes)
        {
            await AllAnsweredAsync(history, calls: 20);
            var killed = history.Now;
            node.Kill();
            var newcomer = cluster.ConnectAsync();
            await Eventually.TrueAsync(
                async () => (await client.Silos.ListAsync(includeDead: true)).Any(silo => silo.Name == node.Name && silo.State == "Dead"),
                $"{node.Name} is found dead");
            output.WriteLine($"{node.Name}: found dead {(history.Now - killed).TotalSeconds:0.00} s after kill -9");

            // The new client's initial gateway list still contains the killed silo.
            await (await newcomer).Silos.ListAsync();
            output.WriteLine($"a client that started then was answered by {(history.Now - killed).TotalSeconds:0.00} s");
            await AllAnsweredAsync(history, calls: 20);
            await cluster.StartAsync(node.Name);
        }

        var longest = history.Calls.Max(call => call.End - call.Start);
        output.WriteLine(
            $"longest outage {history.LongestOutage().TotalSeconds:0.00} s, longest call {longest.TotalSeconds:0.00} s, of "
            + $"{history.Calls.Count} calls");
        Assert.Empty(history.Calls.Where(call => call.Failure is not null)
            .Select(call => $"after {(call.End - call.Start).TotalSeconds:0.00} s: {call.Failure}"));
        Assert.InRange(longest, TimeSpan.Zero, Bound);
    }

    private static Task AllAnsweredAsync(CallHistory history, int calls)
    {
        var from = history.Now;
        return Eventually.TrueAsync(
            () => Enumerable.Range(0, history.Callers).All(caller => history.AnsweredSince(from, caller) >= calls),
            "every caller is answered");
    }
}
