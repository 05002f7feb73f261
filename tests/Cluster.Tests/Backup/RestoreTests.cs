using Cluster.Backup;
using Cluster.Registers;
using Cluster.Silo.Backup;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Backup;

public sealed class RestoreTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Backup => _folder.File("backup");

    public void Dispose() => _folder.Dispose();

    [LongestFact]
    public async Task Restore_OverLaterWrites_BringsAllKindsBack_UnderVersionsAboveAllEarlierOnes()
    {
        await using var cluster = await RestartingCluster.StartAsync(1);
        await FillAsync(cluster.Client);
        var summary = await cluster.Client.Backups.CreateAsync(Backup, cancellationToken: Token);
        var old = await WriteTenTimesAsync(cluster.Client);
        var removed = await Number(cluster.Client, "later").WriteAsync(1, cancellationToken: Token);
        await cluster.Client.Registers.Counter("counter").AddAsync(100, Token);
        await Note(cluster.Client, "note").WriteAsync(2);
        await Note(cluster.Client, "later").WriteAsync(2);

        var refusal = await Assert.ThrowsAsync<ClusterException>(() => cluster.Client.Backups.RestoreAsync(Backup, false, 0, null, Token));
        await cluster.RestoreAsync(Backup, replace: true);

        Assert.Contains("--replace", refusal.Message, StringComparison.Ordinal);
        Assert.Equal((7, 1), (summary.Registers, summary.GrainStates));
        await AssertFilledAsync(cluster.Client);
        Assert.Equal(0, (await Note(cluster.Client, "later").ReadAsync()).Number);
        Assert.Equal(1, (await Number(cluster.Client, "strong").WatchAsync(old, Token).FirstAsync(Token)).Value);
        Assert.False((await Number(cluster.Client, "later").ReadAsync(cancellationToken: Token)).Exists);
        Assert.False((await Number(cluster.Client, "later").WatchAsync(removed.Version, Token).FirstAsync(Token)).Exists);
        Assert.True((await Number(cluster.Client, "later").WriteAsync(2, cancellationToken: Token)).Version > removed.Version);
        Assert.True(await WriteTenTimesAsync(cluster.Client) > old);
        Assert.False((await Number(cluster.Client, "strong").CompareAndSetAsync(old, -1, cancellationToken: Token)).Succeeded);

        // A strong write still supersedes the restored weaker write, which had superseded an earlier strong one.
        await Number(cluster.Client, "mixed").WriteAsync(9, cancellationToken: Token);
        Assert.Equal(9, (await Number(cluster.Client, "mixed").ReadAsync(ConsistencyLevel.Eventual, Token)).Value);
    }

    [LongestFact]
    public async Task Restore_OfOneFileAgainAndElsewhere_RaisesVersionsAndTokensEachTime_AndRunningClientsGoOn()
    {
        await using var cluster = await RestartingCluster.StartAsync(3);
        var running = cluster.Client;
        await FillAsync(running);
        await TakeTokenAsync(running);
        await running.Backups.CreateAsync(Backup, cancellationToken: Token);
        var (version, token) = (await WriteTenTimesAsync(running), await TakeTokenAsync(running));
        for (var round = 0; round < 2; round++)
        {
            var firstChange = Number(running, "strong").WatchAsync(version, Token).FirstAsync(Token);
            await cluster.RestoreAsync(Backup, replace: true);
            Assert.Equal(1, (await firstChange).Value);
            await AssertFilledAsync(cluster.Client);
            await AssertAboveAsync(running);
        }

        // This cluster has no record of the two restores.
        await using var other = await RestartingCluster.StartAsync(4);
        await other.RestoreAsync(Backup, replace: false);
        await AssertFilledAsync(other.Client);
        await AssertAboveAsync(other.Client);

        token += 1L << 60;
        await other.CarryOutAsync(await other.Client.Backups.RestoreAsync(Backup, replace: true, tokensAbove: token, null, Token));
        await AssertAboveAsync(other.Client);

        async Task AssertAboveAsync(ClusterClient client)
        {
            var (restored, granted) = (await Number(client, "strong").ReadAsync(cancellationToken: Token), await TakeTokenAsync(client));
            Assert.True(restored.Version > version, $"{restored.Version} follows {version}");
            Assert.True(granted > token, $"{granted} follows {token}");
            (version, token) = (await WriteTenTimesAsync(client), granted);
        }
    }

    [LongestFact]
    public async Task Restore_FromSqliteToPostgresAndBack_KeepsEverything()
    {
        await using var server = await PostgresServer.TryStartAsync();
        Assert.SkipWhen(server is null, PostgresServer.WhyNot);
        await using var sqlite = await RestartingCluster.StartAsync(1);
        await using var postgres = await RestartingCluster.StartAsync(1, new()
        {
            ["Orleans:ServiceId"] = "another-service",
            ["Orleans:GrainStorage:Default:ProviderType"] = "PostgresDatabase",
            ["Orleans:GrainStorage:Default:ServiceKey"] = "grains",
            ["ConnectionStrings:grains"] = server!.ConnectionString,
        });
        await FillAsync(sqlite.Client);
        await sqlite.Client.Backups.CreateAsync(Backup, cancellationToken: Token);

        await postgres.RestoreAsync(Backup, replace: false);
        await AssertFilledAsync(postgres.Client);
        await Note(postgres.Client, "7").WriteAsync(7);
        await postgres.Client.Backups.CreateAsync(Backup, cancellationToken: Token);
        await sqlite.RestoreAsync(Backup, replace: true);

        await AssertFilledAsync(sqlite.Client);
        Assert.Equal(7, (await Note(sqlite.Client, "7").ReadAsync()).Number);

        // PostgreSQL rejects strings that contain NUL, so the whole restore is abandoned.
        await Note(sqlite.Client, "a\0b").WriteAsync(1);
        await Note(postgres.Client, "7").WriteAsync(8);
        await sqlite.Client.Backups.CreateAsync(Backup, cancellationToken: Token);
        var restore = await postgres.Client.Backups.RestoreAsync(Backup, replace: true, cancellationToken: Token);
        await postgres.OrderedAsync();
        await postgres.StartAsync(await postgres.StopAsync());
        Assert.Contains("refused the new state", (await postgres.EndOfAsync(restore)).Reason, StringComparison.Ordinal);
        Assert.Equal(8, (await Note(postgres.Client, "7").ReadAsync()).Number);
    }

    [LongestFact]
    public async Task Restore_Interrupted_ServesTheOldStateOrTheNew_AndCanBeRepeated()
    {
        await using var cluster = await RestartingCluster.StartAsync(2);
        await FillAsync(cluster.Client);
        await cluster.Client.Backups.CreateAsync(Backup, cancellationToken: Token);
        await WriteTenTimesAsync(cluster.Client);
        await Note(cluster.Client, "note").WriteAsync(2);

        // The disk with the new state is lost before it takes effect.
        var restore = await cluster.Client.Backups.RestoreAsync(Backup, replace: true, cancellationToken: Token);
        await cluster.OrderedAsync();
        var names = await cluster.StopAsync();
        Directory.Delete(Path.Combine(cluster.Folder, "registers", ".restore"), recursive: true);
        await cluster.StartAsync(names);
        Assert.Equal(RestoreStage.Abandoned, (await cluster.EndOfAsync(restore)).Stage);
        Assert.Equal(19, (await Number(cluster.Client, "strong").ReadAsync(cancellationToken: Token)).Value);
        Assert.Equal(2, (await Note(cluster.Client, "note").ReadAsync()).Number);

        // One silo is slow to stop. The seed starts again meanwhile, and must not switch the database under it.
        restore = await cluster.Client.Backups.RestoreAsync(Backup, replace: true, cancellationToken: Token);
        await cluster.OrderedAsync();
        var seed = (await cluster.Silos["silo-1"].Services.GetRequiredService<RestoreOrders>().ReadAsync()).Order!.Seed;
        var slow = names.Single(name => name != seed);
        var starting = cluster.StartAsync(await cluster.StopAsync(seed));
        await cluster.ConnectAsync();
        await Note(cluster.Client, "meanwhile").WriteAsync(3);
        Assert.Equal(RestoreStage.Restarting, (await cluster.Client.Backups.GetStatusAsync(restore, Token)).Stage);
        Assert.False(starting.IsCompleted);
        await Task.WhenAll(starting, cluster.StartAsync(await cluster.StopAsync(slow)));

        Assert.Equal(RestoreStage.Done, (await cluster.EndOfAsync(restore)).Stage);
        await AssertFilledAsync(cluster.Client);
        Assert.Equal(0, (await Note(cluster.Client, "meanwhile").ReadAsync()).Number);
    }

    internal static Register<int> Number(ClusterClient client, string name) => client.Registers.Get<int>(name);

    internal static INoteGrain Note(ClusterClient client, string key) => client.Grains.GetGrain<INoteGrain>(key);

    internal static async Task<long> TakeTokenAsync(ClusterClient client)
    {
        await using var held = await client.Locks.AcquireAsync("lock", Token);
        return held.FencingToken;
    }

    internal static async Task<RegisterVersion> WriteTenTimesAsync(ClusterClient client)
    {
        var version = RegisterVersion.None;
        for (var value = 10; value < 20; value++)
            version = (await Number(client, "strong").WriteAsync(value, cancellationToken: Token)).Version;
        return version;
    }

    internal static async Task FillAsync(ClusterClient client)
    {
        var everywhere = ConsistencyLevel.Replicas(1, Math.Min(3, (await client.Silos.ListAsync(cancellationToken: Token)).Count));
        await Number(client, "strong").WriteAsync(1, cancellationToken: Token);
        await Number(client, "weak").WriteAsync(2, everywhere, cancellationToken: Token);
        await Number(client, "mixed").WriteAsync(3, cancellationToken: Token);
        await Eventually.TrueAsync(
            async () => (await Number(client, "mixed").ReadAsync(ConsistencyLevel.Eventual, Token)).Exists, "the strong write shows");
        await Number(client, "mixed").WriteAsync(4, everywhere, cancellationToken: Token);
        await Number(client, "buried").WriteAsync(5, everywhere, cancellationToken: Token);
        await Number(client, "buried").WriteAsync(6, cancellationToken: Token);
        await Number(client, "deleted").WriteAsync(7, cancellationToken: Token);
        await Number(client, "deleted").DeleteAsync(cancellationToken: Token);
        await Number(client, "lasting").WriteAsync(8, null, TimeSpan.FromHours(1), Token);
        await client.Registers.Counter("counter").AddAsync(5, Token);
        await client.Registers.Set<string>("set").AddAsync("element", Token);
        await Note(client, "note").WriteAsync(1, 3 * RestartingCluster.MessageLimit);
    }

    internal static async Task AssertFilledAsync(ClusterClient client)
    {
        (string Name, int Strong, int Weak)[] expected =
            [("strong", 1, 1), ("weak", 0, 2), ("mixed", 3, 4), ("buried", 6, 6), ("deleted", 0, 0), ("lasting", 8, 8)];
        foreach (var register in expected)
        {
            var strong = await Number(client, register.Name).ReadAsync(cancellationToken: Token);
            var weak = await Number(client, register.Name).ReadAsync(ConsistencyLevel.Eventual, Token);
            Assert.Equal(register, (register.Name, strong.Value, weak.Value));
        }

        Assert.Equal(5, await client.Registers.Counter("counter").ReadAsync(Token));
        Assert.Equal(["element"], await client.Registers.Set<string>("set").ReadAsync(Token));
        Assert.Equal((1, 3 * RestartingCluster.MessageLimit), await Note(client, "note").ReadAsync());
    }
}
