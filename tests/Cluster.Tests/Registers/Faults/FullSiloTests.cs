using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Hosting;
using Cluster.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Registers;

/// <summary>Three silos, of which the first has a full disk.</summary>
public sealed class FullSiloTests : IAsyncDisposable
{
    private static readonly string[] Names = [.. Enumerable.Range(0, 5000).Select(number => $"r{number}")];
    private static readonly string[] Large = [.. Names.Where(name => RegisterShards.Of(name) == 0).Take(40)];

    private readonly TemporaryFolder _folder = new();
    private readonly EmbeddedCluster _cluster = new();
    private SmallDisk? _disk;
    private IHost[] _silos = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task WeakerOperations_AtTheFullSilo_GoToAnotherReplica()
    {
        await FillAsync();
        var (full, other) = (RegistersOf(_silos[0]), RegistersOf(_silos[1]));
        var session = ConsistencyLevel.Session(new RegisterSession());

        // The full silo is the home of some of these registers.
        foreach (var name in Names.Except(Large).Take(20))
        {
            await full.Get<int>(name).WriteAsync(1, ConsistencyLevel.Eventual, cancellationToken: Token);
            await other.Get<int>(name).WriteAsync(2, session, cancellationToken: Token);
            Assert.Equal(2, (await full.Get<int>(name).ReadAsync(session, Token)).Value);
        }

        await full.Counter("count").AddAsync(1, cancellationToken: Token);
        await full.Get<int>("weak").WriteAsync(3, ConsistencyLevel.Weak, cancellationToken: Token);
        await Eventually.GivesAsync(() => other.Get<int>("weak").ReadAsync(ConsistencyLevel.Weak, Token).AsTask(), read => read.Value == 3);

        // The full silo rejects writes forwarded by other silos, since they would pile up.
        var passed = full.WriteOp("passed", RegisterDurability.Durable, [1], ConsistencyLevel.Weak, null);
        var reply = Assert.Single((await Services(_silos[0]).Dispatcher.ExecuteAsync([passed], isHome: true)).Replies);
        Assert.Contains("disk of silo silo-1 is full", reply.Reason, StringComparison.Ordinal);
        await Assert.ThrowsAsync<IOException>(() => Services(_silos[0]).Convergent.MergeAsync(0, "vpassed", ConvergentState.Empty));
    }

    [LongestFact]
    public async Task SessionRead_ThatOnlyTheFullSiloCanTake_IsAnswered()
    {
        await FillAsync();
        var (other, session) = (RegistersOf(_silos[1]), ConsistencyLevel.Session(new RegisterSession()));

        foreach (var name in Names.Except(Large).Take(20))
        {
            await other.Get<int>(name).WriteAsync(1, session, cancellationToken: Token);
            await other.Get<int>(name).WriteAsync(2, session, cancellationToken: Token);
            var read = other.ReadOp(name, RegisterDurability.Durable, session);
            var reply = await _silos[0].Services.GetRequiredService<WeakOps>().ExecuteAsync(read);

            Assert.Equal((RegisterReplyKind.Done, 2), (reply.Kind, other.Value<int>(reply, session).Value));
        }
    }

    [LongestFact]
    public async Task Sweeps_WaitUntilThereIsRoom()
    {
        await FillAsync();
        var configurations = _silos[1].Services.GetRequiredService<RegisterConfigurations>();
        var epoch = configurations.Latest!.Shards[0].Epoch;

        await RegistersOf(_silos[1]).WriteManyAsync(
            Large.ToDictionary(name => name, _ => new byte[5000]), timeToLive: TimeSpan.FromMilliseconds(1), cancellationToken: Token);
        Assert.Null((await Services(_silos[0]).DescribeAsync()).ShardsToSweep);
        await Eventually.GivesAsync(Services(_silos[1]).DescribeAsync, status => status.ShardsToSweep is [0]);
        Assert.Equal(epoch, configurations.Latest!.Shards[0].Epoch);

        _disk!.Free();
        await Eventually.TrueAsync(() => configurations.Latest!.Shards[0] is { IsActive: true, SweepBefore: not null }, "it is swept");
    }

    public async ValueTask DisposeAsync()
    {
        _disk?.Free();
        await _cluster.DisposeAsync();
        _disk?.Dispose();
        _folder.Dispose();
    }

    private static ReplicaServices Services(IHost silo) => silo.Services.GetRequiredService<ReplicaServices>();

    private static ClusterRegisters RegistersOf(IHost silo) => silo.Services.GetRequiredService<ClusterRegisters>();

    private static async Task<bool> IsSettledAsync(IHost silo) => Services(silo).Configurations.Latest is { } map
        && map.Shards.All(shard => shard is { IsActive: true, Members.Count: 3 })
        && (await Services(silo).DescribeAsync()).Complete.SequenceEqual(map.Shards.Select(shard => shard.Epoch));

    private async Task FillAsync()
    {
        (_disk, var reason) = SmallDisk.TryMount(_folder.File("silo-1"), megabytes: 8);
        Assert.SkipWhen(_disk is null, reason);
        var settings = new Dictionary<string, string?>
        {
            ["Cluster:Registers:Folder"] = _folder.Path,
            ["Cluster:Registers:Timeout"] = "00:00:30",
            ["Cluster:Registers:RemoveAfter"] = "00:00:01",
        };
        _silos = await Task.WhenAll(Enumerable.Range(1, 3).Select(number => _cluster.StartSiloAsync($"silo-{number}", settings: settings)));
        await Eventually.TrueAsync(async () => !(await Task.WhenAll(_silos.Select(IsSettledAsync))).Contains(false), "all are settled");

        // Write more than the log has preallocated.
        _disk.Fill();
        await RegistersOf(_silos[1]).WriteManyAsync(Large.ToDictionary(name => name, _ => new byte[60_000]), cancellationToken: Token);
        await Eventually.TrueAsync(() => Services(_silos[0]).Storage.Replicas.IsFull, "the log of silo-1 waits for room");
    }
}
