using Cluster.Backup;
using Cluster.Registers.Protocol;
using Cluster.Silo.Backup;
using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Storage;
using Cluster.Silo.Storage.Log;
using Cluster.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Cluster.Tests.Backup.RestoreTests;

namespace Cluster.Tests.Backup;

/// <summary>Tests backup and restore on clusters that have faults or unfinished work.</summary>
public sealed class BackupEdgeTests : IDisposable
{
    private const string GivenUp = "Cluster:Registers:GivenUp";

    private static readonly ConvergentState One = ConvergentState.Of(Counter.Empty.Add(actor: 1, amount: 1));

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Backup => _folder.File("backup");

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public async Task Restore_FarBeyondTheQuota_IsRefused_AndOneOfAFullSiloIsOrdered()
    {
        await using var cluster = await RestartingCluster.StartAsync(1, new() { ["Cluster:Registers:QuotaBytes"] = $"{1 << 20}" });

        await WriteBackupAsync(Registers(200));
        var refusal = await Assert.ThrowsAsync<ClusterException>(() => RestoreAsync(cluster));
        Assert.Contains("its quota is 1 MiB. Nothing was changed", refusal.Message, StringComparison.Ordinal);

        await WriteBackupAsync(Registers(110));
        await RestoreAsync(cluster);
        await cluster.OrderedAsync();

        static IEnumerable<BackupContent> Registers(int count) =>
            Enumerable.Range(0, count).Select(number => new BackupContent.Register($"{number}", StoredValue.Wrap(new byte[10_000], null)));
    }

    [LongestFact]
    public async Task Restore_OfAStreamWhoseSinkHasLaterEpochs_WritesNothingTwiceUntilItIsSkipped()
    {
        var (log, copy) = (_folder.File("app.log"), _folder.File("copy.txt"));
        await using var cluster = await RestartingCluster.StartAsync(
            1, new() { ["Cluster:Data:JobAssemblies"] = AppContext.BaseDirectory });
        await File.WriteAllTextAsync(log, "", Token);
        await StartAsync();
        await CopyAsync("before");
        await cluster.Client.Backups.CreateAsync(Backup, cancellationToken: Token);
        foreach (var line in (string[])["one", "two", "three", "four"])
            await CopyAsync(line);
        await (await StartAsync()).StopAsync(Token);
        await File.AppendAllTextAsync(log, "new\n", Token);

        await cluster.RestoreAsync(Backup, replace: true);

        // A program that starts its stream whenever it runs must not decide for its operator.
        var stream = await StartAsync();
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Token), status => status.HeldAt is not null);
        await StartAsync();
        var held = await Eventually.GivesAsync(() => stream.GetStatusAsync(Token), status => status.HeldAt is not null);
        Assert.Contains("Remove them first, or the stream writes them again", held.Problem, StringComparison.Ordinal);
        Assert.Equal("before one two three four", string.Join(' ', File.ReadLines(copy)));

        await stream.SkipAsync(Token);
        await Eventually.TrueAsync(async () => (await stream.GetStatusAsync(Token)).Events == 6, "all lines are read");
        await stream.StopAsync(Token);
        Assert.Equal("before one two three four one two three four new", string.Join(' ', File.ReadLines(copy)));

        Task<StreamJob> StartAsync() => cluster.Client.Streams.From(new TextFiles(log)).To(new TextOutput(copy)).StartAsync("copy", Token);

        async Task CopyAsync(string line)
        {
            await File.AppendAllTextAsync(log, $"{line}\n", Token);
            await Eventually.TrueAsync(() => File.Exists(copy) && File.ReadLines(copy).Contains(line), $"{line} is copied");
        }
    }

    [LongestTheory]
    [InlineData("silo-1", "GivenUp names running silos: silo-1")]
    [InlineData("Silo_0a1b2", "restart under other names: Silo_0a1b2")]
    public async Task Restore_WithASiloThatItCannotWaitFor_IsRefused(string name, string message)
    {
        await using var cluster = new RestartingCluster(new() { [GivenUp] = "silo-9, silo-1" });
        await cluster.StartAsync(name);
        await cluster.ConnectAsync();
        await WriteBackupAsync([]);

        var refusal = await Assert.ThrowsAsync<ClusterException>(() => RestoreAsync(cluster));

        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task Restore_WithoutASiloThatIsGivenUpMeanwhile_GetsDone()
    {
        var settings = new Dictionary<string, string?>();
        await using var cluster = await RestartingCluster.StartAsync(2, settings);
        await WriteBackupAsync([]);
        var restore = await RestoreAsync(cluster);
        await cluster.OrderedAsync();
        var seed = (await cluster.Silos["silo-1"].Services.GetRequiredService<RestoreOrders>().ReadAsync()).Order!.Seed;

        settings[GivenUp] = (await cluster.StopAsync()).Single(name => name != seed);
        await cluster.StartAsync(seed);

        Assert.Equal(RestoreStage.Done, (await cluster.EndOfAsync(restore)).Stage);
    }

    [LongestFact]
    public async Task Restore_WhenItIsDone_HasEveryCounterOnAllItsReplicas()
    {
        // Enough for several comparison rounds. No round replicates an empty set, so the restore must not wait for it.
        const int PerShard = 1500;
        var shards = Enumerable.Range(0, RegisterShards.Durable).ToList();
        await using var cluster = await RestartingCluster.StartAsync(4);
        await WriteBackupAsync(shards
            .SelectMany(shard => Enumerable.Range(0, PerShard).Select(number => new BackupContent.Convergent(shard, $"c{number}", One)))
            .Append(new BackupContent.Convergent(0, "sempty", ConvergentState.Of(ObservedRemoveMap<string, byte[]>.Empty))));

        await cluster.CarryOutAsync(await RestoreAsync(cluster));

        foreach (var (name, silo) in cluster.Silos)
        {
            var held = shards.Where(shard => ConvergentOf(silo).Members(shard).Contains(name));
            Assert.DoesNotContain(held, shard => ConvergentOf(silo).Shard(shard).Capture().Count < PerShard);
        }
    }

    [LongestFact]
    public async Task Restore_AfterTheDatabaseWasLost_RaisesTokensAboveThoseThatOnlyTheRegistersKnow()
    {
        await using var cluster = await RestartingCluster.StartAsync(1);
        await cluster.Client.Backups.CreateAsync(Backup, cancellationToken: Token);
        await cluster.CarryOutAsync(await cluster.Client.Backups.RestoreAsync(Backup, replace: true, tokensAbove: 1L << 60, null, Token));
        var token = await TakeTokenAsync(cluster.Client);
        var keeper = cluster.Silos["silo-1"].Services.GetRequiredService<Silo.Locks.LockRecordKeeper>();
        await Eventually.TrueAsync(() => keeper.Reached == Silo.Locks.Protocol.RecordHome.Register, "the records are in registers");

        // Use a new database and a new client, so that neither remembers an epoch.
        await using var other = new RestartingCluster();
        var names = await cluster.StopAsync();
        Directory.Move(Path.Combine(cluster.Folder, "registers"), Path.Combine(other.Folder, "registers"));
        await other.StartAsync(names);
        await other.ConnectAsync();
        await other.RestoreAsync(Backup, replace: true);

        Assert.InRange(await TakeTokenAsync(other.Client), token + 1, long.MaxValue);
    }

    [LongestFact]
    public async Task Backup_WhileAFormerMemberStillHandsCountersOver_HasThemAll()
    {
        const int Counters = 5000;
        await using var cluster = await RestartingCluster.StartAsync(4);
        await Eventually.TrueAsync(() => cluster.Silos.All(silo => IsMemberOfAny(silo.Key, silo.Value)), "all silos have replicas");
        var former = ConvergentOf(cluster.Silos.Single(silo => !ConvergentOf(silo.Value).Members(0).Contains(silo.Key)).Value);
        await Task.WhenAll(Enumerable.Range(0, Counters).Select(number => former.MergeAsync(0, $"c{number}", One)));

        var summary = await cluster.Client.Backups.CreateAsync(Backup, cancellationToken: Token);

        Assert.Equal(Counters, summary.Registers);

        static bool IsMemberOfAny(string name, IHost silo) =>
            Enumerable.Range(0, RegisterShards.Durable).Any(shard => ConvergentOf(silo).Members(shard).Contains(name));
    }

    [LongestFact]
    public async Task Backup_WithAReplicaWhoseLogHasFailed_IsTakenFromTheOthers()
    {
        await using var cluster = await RestartingCluster.StartAsync(3, new() { ["Cluster:Registers:HandOverTimeout"] = "00:00:00" });
        await Number(cluster.Client, "kept").WriteAsync(1, cancellationToken: Token);
        var shard = cluster.Silos["silo-3"].Services.GetRequiredService<ReplicaStorage>().Replicas.Shard(RegisterShards.Of("kept"));
        var tooLarge = new StoredEntry("large", Versioned.Nothing with { Value = new byte[new WriteAheadLogOptions().MaxPendingBytes] });
        Assert.Throws<ArgumentException>(() => shard.Run(_ => new ReplicaResult<int>(0, [tooLarge], 0)));

        var summary = await cluster.Client.Backups.CreateAsync(Backup, cancellationToken: Token);

        Assert.Equal(1, summary.Registers);
    }

    private static ConvergentReplicas ConvergentOf(IHost silo) => silo.Services.GetRequiredService<ConvergentReplicas>();

    private Task<Guid> RestoreAsync(RestartingCluster cluster) => cluster.Client.Backups.RestoreAsync(Backup, true, 0, null, Token);

    private async Task WriteBackupAsync(IEnumerable<BackupContent> records)
    {
        await using var file = File.Create(Backup);
        using var writer = new BackupWriter(file, Token);
        foreach (var record in records.Prepend(new BackupContent.Floor(0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds())))
            await writer.WriteAsync(record);
        await writer.EndAsync(DateTimeOffset.UtcNow, "test", [], []);
    }
}
