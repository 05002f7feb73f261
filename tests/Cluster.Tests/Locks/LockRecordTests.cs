using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Silo.Locks;
using Cluster.Silo.Locks.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Storage;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Core.Internal;
using Orleans.Storage;

namespace Cluster.Tests.Locks;

/// <summary>Tests lock records on silos with registers, whose grain storage can be unavailable or lose its data.</summary>
public sealed class LockRecordTests : IAsyncDisposable
{
    private const string Name = "orders";

    private readonly TemporaryFolder _folder = new();
    private readonly SharedStorage _storage = new();
    private readonly EmbeddedCluster _cluster = new();
    private readonly CollectedLog _log = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static int Shard => LockShards.Of(Name);

    public async ValueTask DisposeAsync()
    {
        _storage.IsDown = false;
        await _cluster.DisposeAsync();
        _folder.Dispose();
    }

    [LongestFact]
    public async Task DatabaseAwayBeforeTheFirstLock_LocksElectionsAndBreaksWork_LatchesAndBarriersFail()
    {
        var silos = await Task.WhenAll(Enumerable.Range(1, 3).Select(number => StartAsync($"silo-{number}")));
        await Eventually.TrueAsync(() => silos.All(silo => IsSettled(silo) && Reached(silo) == RecordHome.Register), "records have moved");
        _storage.IsDown = true;
        var client = await _cluster.StartClientAsync();

        var held = await client.Locks.AcquireAsync(Name, Token);
        await client.Locks.BreakAsync(Name, "stuck", cancellationToken: Token);
        await HandOverAsync(client);
        Assert.Equal("stuck", Assert.Single(await client.Locks.BreaksAsync(Token)).Reason);
        Assert.True(await TokenAsync(await _cluster.StartClientAsync()) > held.FencingToken);
        await using var leader = await client.Locks.LeaderElection("scheduler").CampaignAsync("me", Token);

        var latch = await Assert.ThrowsAsync<IOException>(() => client.Locks.CountDownLatch("latch").TrySetCountAsync(1, Token));
        var barrier = await Assert.ThrowsAsync<IOException>(() => client.Locks.Barrier("barrier", 2).JoinAsync(Token));
        Assert.All([latch, barrier], failure => Assert.Equal("The database is away.", failure.Message));
        Assert.Throws<ArgumentException>(() => client.Registers.Get<string>(LockShardRegister.NameOf(Shard)));
    }

    [LongestFact]
    public async Task SiloThatWantsNoRegisters_JoinsAndLeaves_RecordsMoveAndTheHolderKeepsItsLock()
    {
        var silo = await StartAsync("silo-1");
        var client = await _cluster.StartClientAsync();
        await using var held = await client.Locks.AcquireAsync(Name, Token);
        await Eventually.TrueAsync(() => Reached(silo) == RecordHome.Register, "the records are in registers");

        var other = await StartAsync("silo-2", keepsInRegisters: false);
        await Eventually.TrueAsync(() => Reached(silo) == RecordHome.Row, "the records are in their rows");
        await HandOverAsync(client);
        await _cluster.StopAsync(other);
        await Eventually.TrueAsync(() => Reached(silo) == RecordHome.Register, "the records are in registers again");

        Assert.Null(await (await _cluster.StartClientAsync()).Locks.TryAcquireAsync(Name, cancellationToken: Token));
        Assert.True(held.IsHeld);
    }

    [LongestFact]
    public async Task Lease_WhenNoSiloCanBeReached_FailsAsNotSent()
    {
        var silo = await StartAsync("silo-1");
        var locks = (await _cluster.StartClientAsync()).Locks;
        var lease = await locks.TryAcquireLeaseAsync(Name, LockCluster.MaxWait, cancellationToken: Token);
        await _cluster.StopAsync(silo);

        // The outcome is unknown until the client has noticed that its connection is closed.
        await Eventually.GivesAsync(
            () => Assert.ThrowsAnyAsync<ClusterException>(() => locks.RenewLeaseAsync(Name, lease!.Id, Token)),
            failure => failure is ClusterUnreachableException);
    }

    [LongestFact]
    public async Task SiloWhoseNameOrleansDrew_StartedAgainUnderAnother_GrantsLocks()
    {
        var silo = await StartAsync("Silo_0a1b2");
        var before = await TokenAsync(LocalClient(silo));
        await Eventually.TrueAsync(() => Reached(silo) is not null, "the records are where they belong");
        await _cluster.StopAsync(silo);

        Assert.True(await TokenAsync(LocalClient(await StartAsync("Silo_3c4d5"))) > before);
    }

    [LongestFact]
    public async Task TwoSilos_WithRecordsInRegisters_WarnThatACrashStopsLocks()
    {
        var silos = await Task.WhenAll(StartAsync("silo-1"), StartAsync("silo-2"));
        await TokenAsync(LocalClient(silos[0]));

        await Eventually.TrueAsync(
            () => _log.Lines.Any(line => line.Contains("Cluster:Locks:KeepInRegisters", StringComparison.Ordinal)), "a silo warns");
    }

    [LongestTheory]
    [InlineData("database")]
    [InlineData("registers")]
    [InlineData("both, and a backup is restored")]
    public async Task StoreLost_AfterARestart_TokensAreHigher(string lost)
    {
        var silo = await StartAsync("silo-1");
        var client = LocalClient(silo);
        await TokenAsync(client);
        await Eventually.TrueAsync(() => Reached(silo) == RecordHome.Register, "the records are in registers");
        var row = new JsonRow(_storage, LockShardRow.StateName, LockShardRow.GrainOf(Shard));
        var (backup, _) = await row.ReadAsync();

        // Advance the epoch while the row cannot record it.
        _storage.IsDown = true;
        for (var activation = 0; activation < 3; activation++)
            await HandOverAsync(client);
        var before = await TokenAsync(client);
        await _cluster.StopAsync(silo);

        _storage.IsDown = false;
        _storage.Lose(state => lost != "registers" || state != LockShardRow.StateName);
        if (lost != "database")
            Directory.Delete(_folder.File("silo-1"), recursive: true);
        if (lost.StartsWith("both", StringComparison.Ordinal))
            await row.WriteAsync(LockRestore.Raise([backup], TimeSpan.Zero), null);

        Assert.True(await TokenAsync(LocalClient(await StartAsync("silo-1"))) > before);
    }

    [LongestFact]
    public async Task HandOver_LargerThanAUsersRegister_IsKept_AndOneBeyondTheLimitLosesItsClaims()
    {
        var silo = await StartAsync("silo-1");
        await TokenAsync(LocalClient(silo));
        var stores = silo.Services.GetRequiredService<LockRecordKeeper>().StoresOf((Shard + 1) % LockShards.Count);
        await Eventually.TrueAsync(() => Reached(silo) == RecordHome.Register, "the records are in registers");

        foreach (var (count, kept) in new (int, int?)[] { (5_000, 5_000), (50_000, null) })
        {
            var claims = Enumerable.Range(0, count).Select(id => new RecordedClaim(
                Guid.Empty, id, new LockTerms($"{Guid.NewGuid()}", LockMode.Exclusive), 0, id, 0, false, 1, false, false));
            await stores.TryReplaceAsync(await stores.FindAsync(), new LockShardRecord { Epoch = count, Claims = [.. claims] });

            var found = await stores.FindAsync();
            Assert.Equal((count, kept), (found.Epoch, found.Record.Claims?.Count));
        }
    }

    private static ClusterClient LocalClient(IHost silo) => silo.Services.GetRequiredService<ClusterClient>();

    private static RecordHome? Reached(IHost silo) => silo.Services.GetRequiredService<LockRecordKeeper>().Reached;

    private static bool IsSettled(IHost silo) => silo.Services.GetRequiredService<RegisterConfigurations>().Latest is { } map
        && map.Shards.All(shard => shard is { IsActive: true, Members.Count: 3 });

    private static async Task<long> TokenAsync(ClusterClient client)
    {
        await using var held = await client.Locks.TryAcquireAsync(Name, LockCluster.MaxWait, Token);
        return held!.FencingToken;
    }

    private static async Task HandOverAsync(ClusterClient client)
    {
        var shard = client.Grains.GetGrain<ILockShardGrain>(Shard);
        await shard.Cast<IGrainManagementExtension>().DeactivateOnIdle();
        await shard.CountAsync();
    }

    private Task<IHost> StartAsync(string name, bool keepsInRegisters = true) => _cluster.StartSiloAsync(
        name,
        silo => silo.Services.AddKeyedSingleton<IGrainStorage>("Default", _storage).AddSingleton<ILoggerProvider>(_log),
        new Dictionary<string, string?>
        {
            ["Cluster:Registers:Folder"] = _folder.File(name),
            ["Cluster:Registers:ReplaceAfter"] = "00:00:01",
            ["Cluster:Locks:KeepInRegisters"] = $"{keepsInRegisters}",
        });
}
