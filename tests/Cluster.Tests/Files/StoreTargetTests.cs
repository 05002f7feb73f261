using Cluster.Data;
using Cluster.Files;
using Cluster.Sql;

namespace Cluster.Tests.Files;

[Collection(nameof(StoreSilos))]
public sealed class StoreTargetTests(StoreSilos silos)
{
    private readonly ClusterClient _cluster = silos.Client;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task FilesOfATable_AreNeitherWrittenNorDeleted_UntilItIsDropped()
    {
        const string Reason = "is in the folder of the table guarded";
        const string Log = "s3://bucket/lake/tables/guarded/_delta_log/00000000000000000000.json";
        await RunAsync("CREATE TABLE guarded AS SELECT 7 AS n");
        var before = await _cluster.Files.ListAsync("store://main/tables/guarded", recursive: true, Token);

        await AssertRefusedAsync(Log, Reason);
        await AssertRefusedAsync("store://main/tables/guarded/more.parquet", Reason);
        await Assert.AllAsync(before, async file => Assert.Contains(
            Reason, (await Assert.ThrowsAsync<FileStoreException>(() => _cluster.Files.DeleteAsync(file.Path, Token))).Message));

        Assert.Equal(2, before.Count);
        Assert.Equal(before, await _cluster.Files.ListAsync("store://main/tables/guarded", recursive: true, Token));
        await PutAsync("store://main/tables/guarded.txt", 1);
        await RunAsync("DROP TABLE guarded");
        await PutAsync(Log, 1);
    }

    [LongTheory]
    [InlineData("store://main/taken", "store://main/taken is a folder")]
    [InlineData("store://main/taken/deep/a.txt/b/c", "store://main/taken/deep/a.txt is a file")]
    public Task FileAndFolder_OfOneName_AreRefused(string path, string reason) => AssertRefusedAsync(path, reason);

    [LongFact]
    public async Task Table_InThePlaceOfAFile_IsRefused()
    {
        await PutAsync("store://main/tables/occupied", 1);

        var failure = await Assert.ThrowsAsync<SqlFailedException>(() => RunAsync("CREATE TABLE occupied AS SELECT 7 AS n"));

        Assert.Contains("store://main/tables/occupied is a file", failure.Message);
    }

    private async Task AssertRefusedAsync(string path, string reason)
    {
        silos.Folder.Write("taken/deep/a.txt", "a");
        Exception[] failures =
        [
            await Assert.ThrowsAsync<FileStoreException>(() => PutAsync(path, 1)),
            await Assert.ThrowsAsync<FileStoreException>(() => PutAsync(path, IFilesGrain.PieceBytes)),
            await Assert.ThrowsAsync<SqlFailedException>(() => RunAsync($"COPY (SELECT 1) TO '{path}' (FORMAT csv)")),
            await Assert.ThrowsAsync<JobFailedException>(() =>
                _cluster.Data.WordCountAsync(new() { Paths = ["store://main/taken"], Output = path }, null, Token)),
        ];

        Assert.All(failures, failure => Assert.Contains(reason, failure.Message));
    }

    private Task<FileEntry> PutAsync(string path, int size) => _cluster.Files.PutAsync(new MemoryStream(new byte[size]), path, null, Token);

    private Task<SqlStatementResult> RunAsync(string statement) => _cluster.Sql.ExecuteAsync(SqlQuery.FromText(statement), Token);
}
