using System.Collections.Concurrent;
using Cluster.Registers;
using Cluster.Silo;
using Cluster.Silo.Membership;
using Cluster.Silo.Registers.Configuration;
using Cluster.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;

namespace Cluster.Tests.Membership;

/// <summary>Six real silos that have become quiet after a seventh has left. Messages are counted per round of pings.</summary>
public sealed class QuietClusterTests(ITestOutputHelper output) : IAsyncDisposable
{
    private const int Silos = 6;
    private const int Rounds = 20;

    private readonly EmbeddedCluster _cluster = new();
    private readonly Traffic _traffic = new();
    private IServiceProvider[] _silos = [];

    private bool AreQuiet => Array.TrueForAll(_silos, silo => silo.GetRequiredService<BackgroundClock>().IsQuiet);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongestFact]
    public async Task QuietSilos_SendFewMessages_AndReactToReadsAndFailures()
    {
        var hosts = await Task.WhenAll(Enumerable.Range(1, Silos + 1).Select(number => _cluster.StartSiloAsync(
            $"silo-{number}",
            silo => silo.Services.AddSingleton<IOutgoingGrainCallFilter>(_traffic).AddSingleton<ISiloPing>(_traffic),
            new() { ["Cluster:Registers:HandOverTimeout"] = "00:00:00", ["Cluster:Registers:ReplaceAfter"] = "00:00:01" })));
        _silos = [.. hosts[..Silos].Select(host => host.Services)];
        var register = _silos[0].GetRequiredService<ClusterClient>().Registers.Get<int>("read");

        // A silo that has been replaced must not keep the others alert.
        var configurations = _silos[0].GetRequiredService<RegisterConfigurations>();
        await Eventually.TrueAsync(
            () => configurations.Latest is { Ring.Length: Silos + 1 } map && map.Shards.All(shard => shard.IsActive)
                && map.NeededNames.Count() == Silos + 1,
            "all silos hold replicas");
        await _cluster.StopAsync(hosts[^1]);
        await Eventually.TrueAsync(() => AreQuiet, "all silos are quiet");

        // The first count may include the last fast gossip, and the silos report the load of the tests that share their process.
        var idle = await Eventually.GivesAsync(
            () => CountAsync(() => Task.CompletedTask), calls => calls["ConvergeAsync"] < 0.8 && calls["UpdateRuntimeStatistics"] < 1.5);
        Assert.InRange(idle.GetValueOrDefault("DescribeAsync"), 0, 0.6);
        Assert.InRange(idle["Ping"], 0, 4);

        var read = await CountAsync(async () => await register.ReadAsync(ConsistencyLevel.Eventual, TestContext.Current.CancellationToken));
        Assert.True(read["ConvergeAsync"] > 2 * idle["ConvergeAsync"], "weak reads speed gossip up");

        // Only the silo's own check can notify the others of this change.
        var master = _silos[^1].GetRequiredService<RegisterMaster>();
        _traffic.Calls.Clear();
        master.IsLeaving = true;
        await Eventually.TrueAsync(() => _traffic.Calls.GetValueOrDefault("WakeAsync") >= Silos, "the silo alerts all");

        _traffic.Silent = _silos[2].GetRequiredService<ILocalSiloDetails>().SiloAddress;
        await Eventually.TrueAsync(
            () => _silos.Select(silo => silo.GetRequiredService<PeerWatch>().View).Count(view => view.Peers.Any(view.Outnumbers)) == 5,
            "all other silos could vote against the silent one");
        Assert.InRange(_traffic.Calls["SuspectAsync"], Silos - 2, Silos * Silos);
    }

    /// <summary>The calls of one silo in one round, by method.</summary>
    private async Task<Dictionary<string, double>> CountAsync(Func<Task> work)
    {
        _traffic.Calls.Clear();
        for (var round = 0; round < Rounds; round++)
            await Task.WhenAll(work(), _silos[0].GetRequiredService<BackgroundClock>().NextTick(Schedule.Gossip.Interval));

        var calls = _traffic.Calls.ToDictionary(call => call.Key, call => (double)call.Value / Silos / Rounds);
        output.WriteLine(string.Join(", ", calls.Select(call => $"{call.Key} {call.Value:0.00}")));
        Assert.InRange(calls[nameof(ISiloPing)], 1, 3);
        return calls;
    }

    /// <summary>Counts calls. It also answers the pings, so that a busy machine alerts no silo.</summary>
    private sealed class Traffic : IOutgoingGrainCallFilter, ISiloPing
    {
        public ConcurrentDictionary<string, int> Calls { get; } = new();

        public SiloAddress? Silent { get; set; }

        public Task Invoke(IOutgoingGrainCallContext context)
        {
            Calls.AddOrUpdate(context.MethodName, 1, (_, count) => count + 1);
            return context.Invoke();
        }

        public Task PingAsync(SiloAddress silo)
        {
            Calls.AddOrUpdate(nameof(ISiloPing), 1, (_, count) => count + 1);
            return silo.Equals(Silent) ? new TaskCompletionSource().Task : Task.CompletedTask;
        }
    }
}
