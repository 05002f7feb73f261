using Cluster.Backup;
using Cluster.Membership;
using Cluster.Shared;
using Cluster.Sql;
using Cluster.Tests.Sql;

namespace Cluster.Tests.Backup;

public sealed class DamagedBackupTests : IAsyncDisposable
{
    private const string Monday = "store://vault/monday.backup";

    private static readonly string[] Tables = ["t0", "t1", "t2"];

    private readonly TemporaryFolder _main = new();
    private readonly TemporaryFolder _vault = new();
    private RestartingCluster? _cluster;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterBackups Backups => _cluster!.Client.Backups;

    public async ValueTask DisposeAsync()
    {
        using (_main)
        using (_vault)
            await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    [LongestFact]
    public async Task Schedule_RepairsACopy_OutlivesABrokenTable_AndKeepsTheLastBackupThatHasIt()
    {
        await StartAsync(new()
        {
            ["Cluster:Backup:Path"] = "store://vault",
            ["Cluster:Backup:Period"] = "00:00:01",
            ["Cluster:Backup:Keep"] = "2",
            ["Cluster:Backup:Tables"] = "true",
        });
        await NextBackupAsync();
        var copy = Copies()[0];
        var intact = await File.ReadAllBytesAsync(copy, Token);
        Flip(copy, 0);
        Assert.Null((await NextBackupAsync()).FindProblem(DateTimeOffset.UtcNow));
        Assert.Equal(intact, await File.ReadAllBytesAsync(copy, Token));

        File.Delete(Directory.GetFiles(_main.File("tables/t1"), "*.parquet")[0]);
        Directory.Move(_main.File("tables/t2/_delta_log"), _main.File("lost"));
        await NextBackupAsync();
        await NextBackupAsync();
        var status = await NextBackupAsync();

        Assert.Equal(["t1: The table itself has lost", "t2: There is no Delta Lake ta"], status.TableProblems.Select(text => text[..29]));
        Assert.NotNull(status.FindProblem(DateTimeOffset.UtcNow));
        var whole = Assert.Single(await Backups.ListAsync(cancellationToken: Token), backup => backup.IsWhole);
        await Assert.ThrowsAsync<ClusterException>(() => Backups.RestoreTableAsync(whole.Path, "t1", null, Token));
        await Backups.RestoreTableAsync(whole.Path, "t1", "saved1", Token);
        await Backups.RestoreTableAsync(whole.Path, "T2", "saved2", Token);
        Assert.Equal((21, 41), (await SumAsync("saved1"), await SumAsync("saved2")));
    }

    [LongestFact]
    public async Task Restore_WithADamagedTable_NamesIt_AndOnRequestRestoresTheRest()
    {
        await StartAsync([]);
        await _cluster!.Client.Registers.Get<int>("kept").WriteAsync(7, cancellationToken: Token);
        await Backups.CreateInStoreAsync(Monday, withTables: true, Token);
        var original = await File.ReadAllBytesAsync(Directory.GetFiles(_main.File("tables/t1"), "*.parquet")[0], Token);
        Flip(Copies().Single(copy => File.ReadAllBytes(copy).AsSpan().StartsWith(original)), 10);
        await ExecuteAsync("DROP TABLE t1");
        await _cluster.Client.Registers.Get<int>("kept").DeleteAsync(cancellationToken: Token);

        var refused = await Assert.ThrowsAsync<ClusterException>(() => Backups.RestoreAsync(Monday, true, 0, null, Token));
        Assert.Matches("^The table t1 cannot be restored.*checksum.*--skip-damaged", refused.Message);
        Assert.False(Assert.Single(await Backups.CheckAsync(Monday, Token)).IsWhole);
        Assert.False(Assert.Single(await Backups.ListAsync("store://vault", Token)).IsWhole);
        await _cluster.CarryOutAsync(await Backups.RestoreIntactAsync(Monday, replace: true, 0, Token));

        Assert.Equal(7, (await _cluster.Client.Registers.Get<int>("kept").ReadAsync(cancellationToken: Token)).Value);
        Assert.Equal((1, 41), (await SumAsync("t0"), await SumAsync("t2")));
        await Assert.ThrowsAsync<SqlFailedException>(() => SumAsync("t1"));
    }

    [LongestFact]
    public async Task RandomDamage_EachTableIsRestoredWhole_OrIsNamedByTheCheck()
    {
        await StartAsync([]);
        await Backups.CreateInStoreAsync(Monday, withTables: true, Token);
        foreach (var table in Tables)
            await ExecuteAsync($"DROP TABLE {table}");

        var files = Copies().Append(_vault.File("monday.backup")).ToDictionary(file => file, File.ReadAllBytes);
        var (random, restored) = (new Random(68), 0);
        for (var round = 0; round < 30; round++)
        {
            Array.ForEach(Copies(), File.Delete);
            foreach (var (file, bytes) in files)
                await File.WriteAllBytesAsync(file, bytes, Token);

            foreach (var file in random.GetItems([.. files.Keys], random.Next(1, 3)).Distinct())
                Damage(file, random);

            var found = (await Backups.CheckAsync("store://vault", Token)).SingleOrDefault();
            Assert.False(found?.IsWhole == true);
            foreach (var (index, table) in Tables.Index())
            {
                var restoring = Backups.RestoreTableAsync(Monday, table, $"{table}_{round}", Token);
                if (found?.Summary?.Tables[index] is not { Problem: null })
                {
                    await Assert.ThrowsAsync<ClusterException>(() => restoring);
                    continue;
                }

                await restoring;
                Assert.Equal((20 * index) + 1, await SumAsync($"{table}_{round}"));
                restored++;
            }
        }

        Assert.InRange(restored, 20, 60);
    }

    private static void Damage(string file, Random random)
    {
        var bytes = File.ReadAllBytes(file);
        switch (random.Next(3))
        {
            case 0:
                Flip(file, random.Next(bytes.Length));
                break;
            case 1:
                File.WriteAllBytes(file, bytes[..random.Next(bytes.Length)]);
                break;
            default:
                File.Delete(file);
                break;
        }
    }

    /// <summary>Replaces the file in one step, because a backup may be reading it.</summary>
    private static void Flip(string file, int position)
    {
        var bytes = File.ReadAllBytes(file);
        bytes[position] ^= 1;
        File.WriteAllBytes($"{file}.new", bytes);
        Disk.Replace($"{file}.new", file);
    }

    /// <summary>Table number n has the rows 10 n and 10 n + 1, in two files.</summary>
    private async Task StartAsync(Dictionary<string, string?> settings)
    {
        _cluster = await RestartingCluster.StartAsync(1, new(settings)
        {
            ["Cluster:Stores:main:Url"] = _main.Path,
            ["Cluster:Stores:vault:Url"] = _vault.Path,
            ["Cluster:Sql:Worker"] = QueryFiles.Worker,
        });
        foreach (var (index, table) in Tables.Index())
        {
            await ExecuteAsync($"CREATE TABLE {table} AS SELECT {10 * index} AS n");
            await ExecuteAsync($"INSERT INTO {table} VALUES ({(10 * index) + 1})");
        }
    }

    private async Task<BackupStatus> NextBackupAsync()
    {
        var now = DateTimeOffset.UtcNow;
        return (await Eventually.GivesAsync(
            () => _cluster!.Client.Silos.ListAsync(cancellationToken: Token), silos => silos[0].Backup?.TakenAt > now))[0].Backup!;
    }

    private string[] Copies() => Directory.GetFiles(_vault.File("table-files"));

    private Task<SqlStatementResult> ExecuteAsync(string statement) =>
        _cluster!.Client.Sql.ExecuteAsync(SqlQuery.FromText(statement), Token);

    private async Task<int> SumAsync(string table) =>
        (await _cluster!.Client.Sql.QueryAsync<int>(SqlQuery.FromText($"SELECT sum(n)::INT FROM {table}"), Token)).Single();
}
