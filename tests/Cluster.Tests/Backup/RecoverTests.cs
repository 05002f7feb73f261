using Microsoft.Data.Sqlite;
using static Cluster.Tests.Backup.RestoreTests;

namespace Cluster.Tests.Backup;

public sealed class RecoverTests : IDisposable
{
    private static readonly string[] Lost = ["silo-1", "silo-3"];

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongestFact]
    public async Task Recover_FromOneDiskOfThree_KeepsWhatItHeld_AndTheLostDisksDoNoHarmLater()
    {
        await using var cluster = await RestartingCluster.StartAsync(3);
        await FillAsync(cluster.Client);
        var token = await TakeTokenAsync(cluster.Client);
        var version = (await Number(cluster.Client, "strong").ReadAsync(cancellationToken: Token)).Version;
        await Eventually.TrueAsync(
            async () => (await cluster.Client.Registers.ListAsync(cancellationToken: Token)).All(register => register.Agrees),
            "all replicas have everything");
        var names = await cluster.StopAsync();
        Array.ForEach(Lost, name => Directory.Move(cluster.FolderOf(name), _folder.File(name)));
        await cluster.StartAsync(names);
        await cluster.ConnectAsync();

        var plan = await cluster.Client.Backups.PlanRecoveryAsync(cancellationToken: Token);
        await cluster.CarryOutAsync(await cluster.Client.Backups.RecoverAsync(plan, cancellationToken: Token));

        Assert.Equal(["silo-2"], plan.Survivors);
        Assert.Equal(Lost, plan.GivenUp);
        Assert.Equal((0, 64, 0), (plan.WholeShards, plan.MinorityShards, plan.LostShards));
        await AssertFilledAsync(cluster.Client);
        Assert.False((await Number(cluster.Client, "strong").CompareAndSetAsync(version, -1, cancellationToken: Token)).Succeeded);
        Assert.True(await TakeTokenAsync(cluster.Client) > token);

        // Both lost disks come back, one after the other. They are a majority of the old replicas.
        await WriteTenTimesAsync(cluster.Client);
        foreach (var name in Lost)
        {
            await cluster.StopAsync(name);
            Directory.Delete(cluster.FolderOf(name), recursive: true);
            Directory.Move(_folder.File(name), cluster.FolderOf(name));
            await cluster.StartAsync(name);
            await cluster.ConnectAsync();
            Assert.Equal(19, (await Number(cluster.Client, "strong").ReadAsync(cancellationToken: Token)).Value);
        }
    }

    [LongestFact]
    public async Task Recover_AfterFoldersWereCopiedBack_RaisesVersionsAndTokens_AndLosesNoAcknowledgedWrite()
    {
        await using var original = await RestartingCluster.StartAsync(3);
        await using var cluster = new RestartingCluster();
        await FillAsync(original.Client);
        var names = await original.StopAsync();
        Copy(original, cluster);
        await original.StartAsync(names);
        await original.ConnectAsync();
        var (version, token) = (await WriteTenTimesAsync(original.Client), await TakeTokenAsync(original.Client));
        await original.StopAsync();
        await cluster.StartAsync(names);
        await cluster.ConnectAsync();

        var (counted, acknowledged) = (Number(cluster.Client, "counted"), 0);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var counting = Task.Run(async () =>
        {
            while (true)
            {
                await counted.WriteAsync(acknowledged + 1, cancellationToken: ending.Token);
                Interlocked.Increment(ref acknowledged);
            }
        }, Token);
        await Eventually.TrueAsync(() => Volatile.Read(ref acknowledged) > 10, "writes are under way");
        var plan = await cluster.Client.Backups.PlanRecoveryAsync(cancellationToken: Token);
        var recovery = await cluster.Client.Backups.RecoverAsync(plan, cancellationToken: Token);
        await cluster.OrderedAsync();
        await ending.CancelAsync();
        await counting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await cluster.CarryOutAsync(recovery);

        Assert.Equal((64, 0), (plan.WholeShards, plan.GivenUp.Count));
        Assert.InRange((await Number(cluster.Client, "counted").ReadAsync(cancellationToken: Token)).Value, acknowledged, acknowledged + 1);
        await AssertFilledAsync(cluster.Client);
        Assert.True(await WriteTenTimesAsync(cluster.Client) > version);
        Assert.False((await Number(cluster.Client, "strong").CompareAndSetAsync(version, -1, cancellationToken: Token)).Succeeded);
        Assert.True(await TakeTokenAsync(cluster.Client) > token);
    }

    private static void Copy(RestartingCluster from, RestartingCluster to)
    {
        foreach (var file in Directory.EnumerateFiles(Path.Combine(from.Folder, "registers"), "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(to.Folder, Path.GetRelativePath(from.Folder, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }

        // A file copy is unsafe: SQLite deletes its log when the last pooled connection closes, which any other test can trigger.
        using var source = new SqliteConnection($"Data Source={from.Embedded.Database};Pooling=false");
        using var target = new SqliteConnection($"Data Source={to.Embedded.Database};Pooling=false");
        source.Open();
        source.BackupDatabase(target);
    }
}
