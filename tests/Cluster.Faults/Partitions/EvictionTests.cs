using System.Diagnostics;
using Cluster.Faults.Silos;
using Cluster.TestKit.Silos;

namespace Cluster.Faults.Partitions;

/// <summary>A minority never evicts a silo that may be alive. These clusters must recover despite that rule.</summary>
public sealed class EvictionTests(ITestOutputHelper output) : IAsyncDisposable
{
    private static readonly string[] All = StandingSilos.Names;

    private NodeCluster _cluster = null!;

    private SiloNetwork Network => _cluster.Network!;

    public ValueTask DisposeAsync() => _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    [LongFact]
    public async Task OneOfTwoSilos_WhoseMachineIsLost_IsEvicted()
    {
        await StartAsync("silo-1", "silo-2");

        await LoseMachineAsync("silo-2");

        await ActiveAsync("silo-1");
    }

    /// <summary>With more than three silos, most learn of a failure only by a warning.</summary>
    [LongestFact]
    public async Task OneOfFiveSilos_WhoseMachineIsLost_IsEvicted_AndThenOneThatIsKilled()
    {
        await StartAsync([.. All, "silo-4", "silo-5"]);

        await LoseMachineAsync("silo-5");
        await ActiveAsync([.. All, "silo-4"]);

        _cluster.Node("silo-4").Kill();
        await ActiveAsync(All);
    }

    [LongestFact]
    public async Task TwoOfThreeSilos_Killed_AreEvicted_AndTheSurvivorIsNotSettledUntilOneIsBack()
    {
        await StartAsync(All);

        _cluster.Node("silo-2").Kill();
        _cluster.Node("silo-3").Kill();

        await ActiveAsync("silo-1");
        Assert.Contains("silo-2 is not active", (await _cluster.Node("silo-1").ReadHealthAsync())?.Reasons, StringComparison.Ordinal);
        Assert.Equal(503, await _cluster.Node("silo-1").ProbeAsync("/settled"));
        await _cluster.StartAsync("silo-2");
        await ReadsAsync();
    }

    [LongestFact]
    public async Task TwoOfThreeSilos_WhoseMachinesAreLost_AreEvictedWhenOneIsStartedElsewhere()
    {
        await StartAsync(All);

        await Task.WhenAll(All[1..].Select(LoseMachineAsync));
        await RefusesToEvictAsync(_cluster.Node("silo-1"), "silo-2, silo-3");
        _cluster.Launch("silo-2");

        await ActiveAsync("silo-1", "silo-2");
        await ReadsAsync();
    }

    /// <summary>The first silo cannot distinguish this from a restart inside a network partition, so it waits for a second.</summary>
    [LongestFact]
    public async Task AllSilos_RestartedAtOtherAddressesUnderTheSameClusterId_JoinWhenTwoAreThere()
    {
        await StartAsync(All);
        await Task.WhenAll(All.Select(LoseMachineAsync));

        _cluster.Launch("silo-1");
        await RefusesToEvictAsync(_cluster.Node("silo-1"), "silo-2, silo-3");
        _cluster.Launch("silo-2");

        await ActiveAsync("silo-1", "silo-2");
        await ReadsAsync();
    }

    internal static Task RefusesToEvictAsync(NodeProcess silo, string others) => Eventually.TrueAsync(
        () => silo.Log.Contains($"does not declare {others} dead", StringComparison.Ordinal), $"{silo.Name} spares {others}");

    private async Task StartAsync(params string[] silos)
    {
        _cluster = await NodeCluster.OnHostsAsync(silos);
        await Task.WhenAll(silos.Select(_cluster.StartAsync));
        foreach (var silo in _cluster.Nodes)
            await Eventually.TrueAsync(async () => await silo.ProbeAsync("/settled") == 200, $"{silo.Name} is settled");
        await (await _cluster.ConnectAsync()).Registers.Get<int>("kept").WriteAsync(7);
        await _cluster.DisconnectAsync();
    }

    /// <summary>Kills a silo without its peers seeing the connections close. Its address goes silent, and it gets a new one.</summary>
    private async Task LoseMachineAsync(string silo)
    {
        await Network.ReaddressAsync(silo);
        _cluster.Node(silo).Kill();
    }

    /// <summary>Waits until these silos are active, and no others.</summary>
    private async Task ActiveAsync(params string[] silos)
    {
        var watch = Stopwatch.StartNew();
        await Eventually.TrueAsync(
            async () => (await Task.WhenAll(silos.Select(silo => _cluster.Node(silo).GetAsync("/health"))))
                .All(health => health.Body.Contains($"is active with {silos.Length - 1} other", StringComparison.Ordinal)),
            () => $"{string.Join(", ", silos)} are the active silos; the first said:\n{_cluster.Node(silos[0]).Log}");
        output.WriteLine($"only {string.Join(", ", silos)} active after {watch.Elapsed.TotalSeconds:0.0} s");
    }

    private async Task ReadsAsync()
    {
        var register = (await _cluster.ConnectAsync()).Registers.Get<int>("kept");
        await Eventually.TrueAsync(
            async () => await Record.ExceptionAsync(async () => Assert.Equal(7, (await register.ReadAsync()).Value)) switch
            {
                null => true,
                ClusterException => false,
                var wrong => throw wrong,
            },
            "registers are served again");
    }
}
