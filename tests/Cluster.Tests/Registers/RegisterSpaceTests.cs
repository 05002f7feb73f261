using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Hosting;
using Cluster.Tests.Hosting;
using Cluster.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Registers;

/// <summary>Tests the removal of deleted and expired registers, and the quota, on silos with real logs.</summary>
public sealed class RegisterSpaceTests : IAsyncDisposable
{
    private static readonly byte[] Large = new byte[30_000];

    private readonly EmbeddedCluster _cluster = new();
    private readonly Dictionary<string, string?> _settings = new()
    {
        ["Cluster:Registers:Timeout"] = "00:01:00",
        ["Cluster:Registers:RemoveAfter"] = "00:00:01",
    };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task DeletedAndExpired_AreRemovedFromMemoryAndDisk_AndVersionsKeepRising()
    {
        var silos = await Task.WhenAll(Enumerable.Range(1, 3).Select(number => Start($"silo-{number}")));
        var client = await _cluster.StartClientAsync(settings: _settings);
        await Eventually.TrueAsync(() => Array.TrueForAll(silos, IsSettled), "three silos hold the registers");
        var names = Enumerable.Range(0, 20_000).Select(number => $"r{number}").Where(name => RegisterShards.Of(name) == 0).ToList();
        Register<int> Get(int number) => client.Registers.Get<int>(names[number]);
        var (kept, weak, deleted, weakDeleted, passing) = (Get(0), Get(1), Get(2), Get(3), Get(4));
        var session = ConsistencyLevel.Session(new RegisterSession());
        var first = await kept.WriteAsync(1, cancellationToken: Token);
        await weak.WriteAsync(2, session, cancellationToken: Token);
        var old = await deleted.WriteAsync(3, cancellationToken: Token);
        await weakDeleted.WriteAsync(4, session, cancellationToken: Token);
        await weakDeleted.DeleteAsync(session, Token);
        var deletion = await deleted.DeleteAsync(cancellationToken: Token);

        // The first attempt reads a register that is then created, deleted and removed.
        var attempts = 0;
        await client.Transactions.RunAsync(
            async transaction =>
            {
                await transaction.ReadAsync(passing, Token);
                if (++attempts == 1)
                    await ComeAndGoAsync();
                transaction.Write(client.Registers.Get<int>("result"), attempts);
            },
            new() { Timeout = TimeSpan.FromMinutes(3) },
            Token);

        Assert.Equal(2, attempts);
        Assert.Null(await client.Registers.DescribeAsync(deleted.Name, cancellationToken: Token));
        var seen = await deleted.WatchAsync(old.Version, Token).FirstAsync(Token);
        Assert.True(!seen.Exists && seen.Version > deletion.Version);
        Assert.False((await weakDeleted.ReadAsync(session, Token)).Exists);
        Assert.False((await deleted.CompareAndSetAsync(old.Version, 5, cancellationToken: Token)).Succeeded);
        Assert.True((await deleted.CompareAndSetAsync(RegisterVersion.None, 5, cancellationToken: Token)).Current.Version > seen.Version);
        Assert.True((await kept.CompareAndSetAsync(first.Version, 6, cancellationToken: Token)).Succeeded);
        await Eventually.TrueAsync(() => Array.TrueForAll(silos, silo => Storage(silo).BytesOnDisk < 3 << 20), "the logs are shortened");

        // One silo starts from its log, and one with a new disk.
        var folder = Storage(silos[2]).Folder;
        await _cluster.StopAsync(silos[1]);
        silos[1] = await Start("silo-2");
        await Eventually.TrueAsync(() => Array.TrueForAll(silos, IsSettled), "silo-2 is back");
        await _cluster.StopAsync(silos[2]);
        Directory.Delete(folder, recursive: true);
        silos[2] = await Start("silo-3");
        await Eventually.TrueAsync(() => Array.TrueForAll(silos, IsSettled), "silo-3 has caught up");
        foreach (var shard in silos.Select(silo => silo.Services.GetRequiredService<ConvergentReplicas>().Shard(0)))
        {
            Assert.NotNull(shard.Read($"v{weak.Name}").State.Value!.Value);
            Assert.True(shard.Read($"v{weakDeleted.Name}").State.Value is { Value: null, Version.Over.Time: > 0 });
        }

        async Task ComeAndGoAsync()
        {
            using var outside = ClusterTransaction.Suppress();
            await passing.WriteAsync(7, cancellationToken: Token);
            await passing.DeleteAsync(cancellationToken: Token);
            var values = names.Skip(5).Select(name => KeyValuePair.Create(name, Large)).ToList();
            var brief = TimeSpan.FromMilliseconds(1);
            await client.Registers.WriteManyAsync(values[..100], timeToLive: brief, cancellationToken: Token);
            await client.Registers.WriteManyAsync(values[100..200], ConsistencyLevel.Eventual, brief, cancellationToken: Token);
            await Eventually.TrueAsync(
                () => Array.TrueForAll(silos, silo => Storage(silo).Replicas.Shard(0).Replica.Bytes < 100_000)
                    && Array.TrueForAll(silos, silo => Storage(silo).Replicas.Names(0, passing.Name).All(name => name != passing.Name)),
                "the garbage is removed");
        }
    }

    [LongFact]
    public async Task Quota_Reached_RefusesWhatGrows_AndLetsDeletesAndThePlatformWork()
    {
        _settings["Cluster:Registers:QuotaBytes"] = $"{1 << 20}";
        await Start("silo-1");
        var client = await _cluster.StartClientAsync(settings: _settings);
        var (registers, written) = (client.Registers, 0);
        await registers.Counter("old").AddAsync(1, cancellationToken: Token);

        var refusal = await Assert.ThrowsAsync<RegisterQuotaException>(async () =>
        {
            for (; written < 1000; written++)
                await registers.Get<byte[]>($"r{written}").WriteAsync(Large, cancellationToken: Token);
        });

        Assert.Contains("raise Cluster:Registers:QuotaBytes", refusal.Message, StringComparison.Ordinal);
        Assert.True(written >= 30, $"Only {written} registers were written.");
        await registers.GetReserved<byte[]>($"{DecisionRegisters.FencePrefix}own").WriteAsync(Large, cancellationToken: Token);
        var (known, fresh) = (registers.Get<byte[]>("r0"), registers.Get<byte[]>("fresh"));
        await Assert.ThrowsAsync<RegisterQuotaException>(
            async () => await fresh.WriteAsync([1], ConsistencyLevel.Weak, cancellationToken: Token));
        await Assert.ThrowsAsync<RegisterQuotaException>(async () => await registers.Counter("new").AddAsync(1, cancellationToken: Token));
        await Assert.ThrowsAsync<RegisterQuotaException>(() => WriteInTransactionAsync(fresh));
        Assert.False((await fresh.ReadAsync(cancellationToken: Token)).Exists);
        await WriteInTransactionAsync(known);
        await registers.Counter("old").AddAsync(1, cancellationToken: Token);
        await (await client.Locks.AcquireAsync("lock", Token)).DisposeAsync();

        for (var number = 0; number < written; number++)
            await registers.Get<byte[]>($"r{number}").DeleteAsync(cancellationToken: Token);
        await Eventually.TrueAsync(
            async () => await Record.ExceptionAsync(async () => await fresh.WriteAsync(Large, cancellationToken: Token)) is null,
            "there is room again");

        Task WriteInTransactionAsync(Register<byte[]> register) => client.Transactions.RunAsync(
            transaction =>
            {
                transaction.Write(register, Large);
                return Task.CompletedTask;
            },
            cancellationToken: Token);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private static ReplicaStorage Storage(IHost silo) => silo.Services.GetRequiredService<ReplicaStorage>();

    private static bool IsSettled(IHost silo) => silo.Services.GetRequiredService<RegisterConfigurations>().Latest is { } map
        && map.Shards.All(shard => shard is { IsActive: true, Members.Count: 3 })
        && Storage(silo).Replicas.Shard(0).Replica is { IsServing: true } replica
        && replica.Epoch == map.Shards[0].Epoch;

    private Task<IHost> Start(string name) => _cluster.StartSiloAsync(name, settings: _settings);
}
