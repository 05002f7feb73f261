using Cluster.Backup;
using Cluster.Sql;
using Cluster.TestKit.Silos;

namespace Cluster.Programs.Streams;

/// <summary>All silos are killed, and their disks, database and store are lost. Only the automatic backups survive.</summary>
public sealed class TotalLossTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task Restore_IntoAnEmptyClusterAndStore_LetsChainedStreamsAppendEachRowOnce()
    {
        using var vault = new TemporaryFolder();
        using var inputs = new TemporaryFolder();
        var (log, lines) = (inputs.File("app.log"), 0L);
        var settings = new Dictionary<string, string> { ["Cluster__Stores__vault__Url"] = vault.Path };
        await File.WriteAllTextAsync(log, "", Token);
        await using (var lost = await SiloProcesses.StartAsync(NodeAssembly.Path, 3, Token, new Dictionary<string, string>(settings)
        {
            ["Cluster__Backup__Path"] = "store://vault",
            ["Cluster__Backup__Period"] = "00:00:02",
            ["Cluster__Backup__Keep"] = "3",
            ["Cluster__Backup__Tables"] = "true",
        }))
        {
            var cluster = await lost.ConnectAsync(Token);
            await cluster.Sql.ExecuteAsync($"CREATE TABLE raw (n BIGINT)", Token);
            await cluster.Sql.ExecuteAsync($"CREATE TABLE copied (n BIGINT)", Token);
            await cluster.Sql.ExecuteAsync($"CREATE STREAM one INTO TABLE raw AS SELECT line::BIGINT AS n FROM follow({log})", Token);
            await cluster.Sql.ExecuteAsync($"CREATE STREAM two INTO TABLE copied AS SELECT n FROM follow_table('raw')", Token);
            await AppendAsync();
            await AssertCompleteAsync(cluster);
            var (before, seen) = (Backups().Max(), new HashSet<string>());
            await Eventually.TrueAsync(
                async () =>
                {
                    await AppendAsync();
                    seen.UnionWith(Backups().Where(name => string.CompareOrdinal(name, before) > 0));
                    return seen.Count >= 6;
                },
                "backups are taken while both streams write");
            Assert.Single(lost.Silos, silo => seen.Any(name => silo.Output.Contains(name, StringComparison.Ordinal)));
            foreach (var silo in lost.Silos)
                silo.Kill();
        }

        await AppendAsync();
        foreach (var backup in Backups())
        {
            await using var fresh = await SiloProcesses.StartAsync(NodeAssembly.Path, 1, Token, settings);
            var restore = await (await fresh.ConnectAsync(Token)).Backups.RestoreAsync($"store://vault/{backup}", false, 0, null, Token);
            await Eventually.TrueAsync(() => fresh.Silos[0].HasExited, "the silo has stopped for the restore");
            await fresh.RestartAsync(0, Token);
            var cluster = await fresh.ConnectAsync(Token);
            await Eventually.GivesAsync(() => cluster.Backups.GetStatusAsync(restore, Token), status => status.Stage == RestoreStage.Done);
            await AssertCompleteAsync(cluster);
        }

        string[] Backups() => [.. Directory.GetFiles(vault.Path, "*.backup").Select(file => Path.GetFileName(file))];

        Task AppendAsync() => File.AppendAllLinesAsync(log, Enumerable.Range(0, 10).Select(_ => $"{++lines}"), Token);

        async Task AssertCompleteAsync(ClusterClient cluster)
        {
            foreach (var table in (string[])["raw", "copied"])
            {
                var query = SqlQuery.FromText($"SELECT max(n), count(DISTINCT n), count(*) FROM {table}");
                var counted = await Eventually.GivesAsync(
                    () => cluster.Sql.QueryAsync(query, Token), found => Equals(found.Rows[0][1], lines));
                Assert.Equal([lines, lines, lines], counted.Rows[0]);
            }
        }
    }
}
