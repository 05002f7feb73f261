using Cluster.Files;
using Cluster.Sql;
using Cluster.Tests.Backup;
using Cluster.Tests.Sql;

namespace Cluster.Tests.Stores;

public sealed class FullStoreTests
{
    private const string Full = "The disk of the store main is full.";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task FullStore_IsNamed_AsksForARetry_AndIsFreedByAVacuum_EvenAfterARestart()
    {
        using var folder = new TemporaryFolder();
        var (mounted, reason) = SmallDisk.TryMount(folder.File("store"), megabytes: 16);
        Assert.SkipWhen(mounted is null, reason);
        using var disk = mounted!;
        await using var cluster = await RestartingCluster.StartAsync(
            1, new() { ["Cluster:Stores:main:Url"] = folder.File("store"), ["Cluster:Sql:Worker"] = QueryFiles.Worker });
        await ExecuteAsync("CREATE TABLE big AS SELECT i, md5(i::VARCHAR) AS h FROM range(60000) t(i)");
        await ExecuteAsync("UPDATE big SET h = 'x' WHERE i = 1");
        disk.Fill();
        await cluster.StartAsync(await cluster.StopAsync());
        await cluster.ConnectAsync();

        var insert = await Assert.ThrowsAsync<SqlFailedException>(() => ExecuteAsync("INSERT INTO big VALUES (-1, 'y')"));
        var upload = await Assert.ThrowsAsync<FileStoreException>(
            () => cluster.Client.Files.PutAsync(new MemoryStream([1]), "store://main/one", null, Token));

        Assert.Equal((true, FileStoreError.Full), (insert.IsTransient, upload.Error));
        Assert.All([insert.Message, upload.Message], message => Assert.Contains(Full, message, StringComparison.Ordinal));
        await Eventually.GivesAsync(
            () => cluster.Client.Silos.ListAsync(cancellationToken: Token),
            silos => silos[0].StorageProblem?.StartsWith(Full, StringComparison.Ordinal) == true);

        await ExecuteAsync("VACUUM big RETAIN 0 HOURS");
        await ExecuteAsync("INSERT INTO big VALUES (-1, 'y')");
        Assert.Equal([60_001L], await cluster.Client.Sql.QueryAsync<long>($"SELECT count(*) FROM big", Token));

        Task ExecuteAsync(string statement) => cluster.Client.Sql.ExecuteAsync(SqlQuery.FromText(statement), Token);
    }
}
