using System.Security.Cryptography;
using Cluster.Backup;
using Cluster.Silo.Backup;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Streams.Pipelines;
using Cluster.Tests.Sql;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Backup;

public sealed class StoredBackupTests : IDisposable
{
    private const string Second = "store://vault/second";

    private readonly TemporaryFolder _main = new();
    private readonly TemporaryFolder _vault = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private Dictionary<string, string?> Settings => new()
    {
        ["Cluster:Stores:main:Url"] = _main.Path,
        ["Cluster:Stores:vault:Url"] = _vault.Path,
        ["Cluster:Sql:Worker"] = QueryFiles.Worker,
    };

    [LongestFact]
    public async Task Table_WithDeletionVectors_IsRestoredInEachVersion()
    {
        await using var cluster = await RestartingCluster.StartAsync(1, Settings);
        await RunAsync(cluster, "CREATE TABLE marked AS SELECT n FROM range(4) t(n)");
        var keyed = cluster.Silos.First().Value.Services.GetRequiredService<KeyedTables>();
        var schema = (await keyed.FindAsync("marked", Token)).Schema!;
        await keyed.CreateAsync("marked", schema, deletionVectors: true, Token);
        foreach (var n in (long[])[1, 2])
        {
            await keyed.PublishAsync(
                "marked", new("test", n), run => keyed.DeleteAsync(run, [.. schema.Columns], [TextValues.Prepend(n, [])], Token), Token);
        }

        await cluster.Client.Backups.CreateInStoreAsync(Second, withTables: true, Token);
        await RunAsync(cluster, "DROP TABLE marked");
        await cluster.RestoreAsync(Second, replace: true);

        Assert.Equal([0, 3], await cluster.Client.Sql.QueryAsync<long>($"FROM marked ORDER BY n", Token));
        Assert.Equal([0, 2, 3], await cluster.Client.Sql.QueryAsync<long>($"FROM marked AT (VERSION => 2) ORDER BY n", Token));
    }

    [LongestFact]
    public async Task Tables_AreCopiedOnce_Verified_AndRestoredBesideTheirLaterVersions()
    {
        await using var cluster = await RestartingCluster.StartAsync(1, Settings);
        var backups = cluster.Client.Backups;
        await RunAsync(cluster, "CREATE TABLE kept AS SELECT 1 AS n", "CREATE TABLE gone AS SELECT 5 AS n");
        await backups.CreateInStoreAsync("store://vault/first", withTables: true, Token);
        var first = Copies();
        await RunAsync(cluster, "INSERT INTO kept VALUES (2)");
        var summary = await backups.CreateInStoreAsync(Second, withTables: true, Token);
        await RunAsync(cluster, "INSERT INTO kept VALUES (4)", "DROP TABLE gone");

        Assert.DoesNotContain(summary.Omitted, omitted => omitted.Contains("kept", StringComparison.Ordinal));
        var added = Copies().Except(first).Select(copy => copy.Path).ToList();
        Assert.Equal(2, added.Count); // one commit and one data file
        var bytes = await File.ReadAllBytesAsync(added[0], Token);
        await File.WriteAllBytesAsync(added[0], [(byte)~bytes[0], .. bytes[1..]], Token);
        await AssertRefusedAsync("checksum", backups.VerifyInStoreAsync(Second, Token));
        await AssertRefusedAsync("checksum", backups.RestoreAsync(Second, true, 0, null, Token));
        File.Delete(added[0]);
        await AssertRefusedAsync("is missing", backups.RestoreAsync(Second, true, 0, null, Token));
        await AssertRefusedAsync("from a path in a store", backups.RestoreAsync(_vault.File("second"), true, 0, null, Token));
        await AssertRefusedAsync("is not a backup", backups.CreateInStoreAsync("store://vault/table-files", false, Token));
        Assert.Equal([7], await cluster.Client.Sql.QueryAsync<int>($"SELECT sum(n)::INT FROM kept", Token));

        await File.WriteAllBytesAsync(added[0], bytes, Token);
        await cluster.RestoreAsync(Second, replace: true);
        await RunAsync(cluster, "INSERT INTO kept VALUES (8)");
        Assert.Equal([1, 2, 5, 8], await cluster.Client.Sql.QueryAsync<int>($"FROM kept UNION ALL FROM gone ORDER BY n", Token));

        await Python.SkipWithoutAsync("deltalake");
        var restored = await cluster.Silos.First().Value.Services.GetRequiredService<TableCatalog>().ReadAsync("kept", null, Token);
        var sum = await Python.RunAsync(
            "import deltalake, os, sys; print(sum(deltalake.DeltaTable(sys.argv[1]).to_pyarrow_table()['n'].to_pylist()), flush=True); "
            + "os._exit(0)",
            _main.File(restored.Log.Root));
        Assert.Equal(11, sum.GetInt32());

        static async Task AssertRefusedAsync(string cause, Task call) =>
            Assert.Contains(cause, (await Assert.ThrowsAsync<ClusterException>(() => call)).Message, StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task Schedule_OutlivesItsSilo_AndDeletesOnlyItsOwnOldBackupsAndCopies()
    {
        var foreign = _vault.File("20200101T000000Z-00000001.backup");
        await using var cluster = await RestartingCluster.StartAsync(2, new(Settings)
        {
            ["Cluster:Backup:Path"] = "store://vault",
            ["Cluster:Backup:Period"] = "00:00:01",
            ["Cluster:Backup:Keep"] = "2",
            ["Cluster:Backup:Tables"] = "true",
        });
        await RunAsync(cluster, "CREATE TABLE pinned AS SELECT 1");
        await cluster.Client.Backups.CreateInStoreAsync($"store://vault/{Path.GetFileName(foreign)}", withTables: true, Token);
        await RunAsync(cluster, "CREATE TABLE passing AS SELECT 2");
        await NextBackupAsync();
        Assert.Equal(4, Copies().Count);
        await RunAsync(cluster, "DROP TABLE pinned", "DROP TABLE passing");
        await Eventually.TrueAsync(
            () => Copies().Count == 2 && Directory.GetFiles(_vault.Path, "*.backup").Length == 3, "the old backups and copies are gone");
        await cluster.Client.Backups.VerifyInStoreAsync($"store://vault/{Path.GetFileName(foreign)}", Token);

        await cluster.StopAsync(cluster.Silos.MinBy(silo => silo.Value.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress).Key);
        await NextBackupAsync();
        await cluster.StopAsync();
        foreach (var file in Directory.GetFiles(_vault.Path, "*.backup"))
            await ClusterBackups.VerifyAsync(file, Token);

        async Task NextBackupAsync()
        {
            var now = DateTimeOffset.UtcNow;
            await Eventually.GivesAsync(
                () => cluster.Client.Silos.ListAsync(cancellationToken: Token), silos => silos.Any(silo => silo.Backup?.TakenAt > now));
        }
    }

    [Fact]
    public async Task Copy_ThatAnotherBackupMakesAgainDuringACheck_IsWhole()
    {
        var store = Stores.StoreFixture.Open(new() { Url = _vault.Path });
        var (first, second) = (CopyOf("first"), CopyOf("second"));
        var content = SHA256.HashData([]);
        await store.PutAsync($"table-files/{second.Name}", content, Token);
        var copies = new TableCopies(store, "backup") { Reads = _ => true };
        await copies.CheckAsync("first", [first], Token);

        await store.PutAsync($"table-files/{second.Name}", content, Token);

        Assert.Null((await copies.CheckAsync("second", [second], Token)).Problem);

        static BackupContent.TableCopy CopyOf(string table) => new(table, "part.parquet", 0, Name: table, IsNeeded: true);
    }

    public void Dispose()
    {
        _main.Dispose();
        _vault.Dispose();
    }

    private static async Task RunAsync(RestartingCluster cluster, params string[] statements)
    {
        foreach (var statement in statements)
            await cluster.Client.Sql.ExecuteAsync(SqlQuery.FromText(statement), Token);
    }

    private List<(string Path, DateTime Written)> Copies() =>
        [.. Directory.GetFiles(_vault.File("table-files")).Select(file => (file, File.GetLastWriteTimeUtc(file)))];
}
