using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Hosting;
using Cluster.Tests.Backup;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Registers;

/// <summary>Running watches detect removed registers even when no replica has a record of the deletion.</summary>
public sealed class WatchRecoveryTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task Watches_OverARestore_ReportWhatCameBack_AndWhatWasLostFromMemory()
    {
        using var folder = new TemporaryFolder();
        await using var cluster = await RestartingCluster.StartAsync(1);
        var registers = cluster.Client.Registers;
        var inMemory = registers.Get<int>("w/memory", RegisterDurability.Replicated);
        await registers.Get<int>("w/kept").WriteAsync(1, cancellationToken: Token);
        await cluster.Client.Backups.CreateAsync(folder.File("backup"), cancellationToken: Token);
        await registers.Get<int>("w/kept").WriteAsync(2, cancellationToken: Token);
        await registers.Get<int>("w/later").WriteAsync(3, cancellationToken: Token);
        await inMemory.WriteAsync(4, cancellationToken: Token);
        var durable = registers.WatchPrefixAsync<int>("w/", cancellationToken: Token).GetAsyncEnumerator(Token);
        var replicated = registers.WatchPrefixAsync<int>("w/", RegisterDurability.Replicated, Token).GetAsyncEnumerator(Token);
        var single = inMemory.WatchAsync(cancellationToken: Token).GetAsyncEnumerator(Token);
        Assert.Equal(["Written w/kept 2", "Written w/later 3"], await ChangesAsync(durable, 2));
        Assert.Equal(["Written w/memory 4"], await ChangesAsync(replicated, 1));
        var before = await NextAsync(single);

        await cluster.RestoreAsync(folder.File("backup"), replace: true);

        Assert.Equal(["Deleted w/later 0", "Written w/kept 1"], await ChangesAsync(durable, 2));
        Assert.Equal(["Deleted w/memory 0"], await ChangesAsync(replicated, 1));
        var lost = await NextAsync(single);
        Assert.Equal((4, false, null), (before.Value, lost.Exists, lost.Version.ChangesSince(before.Version)));
        await inMemory.WriteAsync(5, cancellationToken: Token);
        Assert.Equal(5, (await NextAsync(single)).Value);
    }

    [LongFact]
    public async Task PrefixWatch_ThatPausesUntilASweepIsOver_ReportsTheDeletion()
    {
        await using var cluster = await RestartingCluster.StartAsync(1, new() { ["Cluster:Registers:RemoveAfter"] = "00:00:01" });
        var (registers, storage) = (cluster.Client.Registers, cluster.Silos["silo-1"].Services.GetRequiredService<ReplicaStorage>());
        var shard = RegisterShards.Of("w/a");
        await registers.Get<int>("w/a").WriteAsync(1, cancellationToken: Token);
        var watch = registers.WatchPrefixAsync<int>("w/", cancellationToken: Token).GetAsyncEnumerator(Token);
        Assert.Equal(["Written w/a 1"], await ChangesAsync(watch, 1));

        await registers.Get<int>("w/a").DeleteAsync(cancellationToken: Token);
        var garbage = Enumerable.Range(0, 10_000).Select(number => $"r{number}").Where(name => RegisterShards.Of(name) == shard).Take(4);
        await registers.WriteManyAsync(
            garbage.ToDictionary(name => name, _ => new byte[60_000]), timeToLive: TimeSpan.FromMilliseconds(1), cancellationToken: Token);
        await Eventually.TrueAsync(() => storage.Replicas.Names(shard, "w/").Length == 0, "the deletion is swept");

        Assert.Equal(["Deleted w/a 0"], await ChangesAsync(watch, 1));
    }

    private static async Task<T> NextAsync<T>(IAsyncEnumerator<T> watch)
    {
        Assert.True(await watch.MoveNextAsync().AsTask().WaitAsync(Limit, Token));
        return watch.Current;
    }

    /// <summary>The next events about registers, sorted, since different registers have no order.</summary>
    private static async Task<string[]> ChangesAsync(IAsyncEnumerator<PrefixEvent<int>> watch, int count)
    {
        var changes = new List<string>();
        while (changes.Count < count)
        {
            if (await NextAsync(watch) is { Name.Length: > 0 } change)
                changes.Add($"{change.Kind} {change.Name} {change.Value}");
        }

        return [.. changes.Order(StringComparer.Ordinal)];
    }
}
