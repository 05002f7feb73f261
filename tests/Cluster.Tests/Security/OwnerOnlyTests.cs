using System.Runtime.Versioning;
using Cluster.LocalHosting.Engine;
using Cluster.Locks.Fencing;
using Cluster.Sql;
using Cluster.Tests.Backup;
using Cluster.Tests.Sql;

namespace Cluster.Tests.Security;

/// <summary>What a second account on the machine can read.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class OwnerOnlyTests : IDisposable
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode Public = Private | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const UnixFileMode PublicFolder = Public | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(".cluster", true, false)]
    [InlineData("data", false, false)]
    [InlineData("data", true, true)]
    public async Task DataFolder_OfAnEarlierRelease_IsClosed_ButNotAFolderOfTheUser(string name, bool hasNotes, bool staysOpen)
    {
        OtherAccount.SkipUnlessRoot();
        string[] files = ["files/tables/t/part.parquet", "logs/silo-1.log", "redis/dump.rdb", "jobs/a.dll", hasNotes ? "notes" : "lock"];
        Array.ForEach(files, file => _folder.Write($"{name}/{file}"));
        Share(_folder.Path);
        Assert.Equal(files.Length, (await OtherAccount.FindReadableAsync(_folder.Path)).Length);

        DataFolder.Open(_folder.File(name)).Dispose();

        Assert.Equal(staysOpen ? ["data/lock", "data/notes"] : [], await OtherAccount.FindReadableAsync(_folder.Path));
    }

    [LongestFact]
    public async Task Silo_InAFolderOfTheUser_KeepsItsDataAndBackupsPrivate_AndTheModesOfFiles()
    {
        OtherAccount.SkipUnlessRoot();
        await using var cluster = new RestartingCluster(
            new() { ["Cluster:Stores:main:Url"] = _folder.File("store"), ["Cluster:Sql:Worker"] = QueryFiles.Worker });
        string[] readable = ["notes", "registers/storage-format"];
        await File.WriteAllTextAsync(Path.Combine(cluster.Folder, "notes"), "", Token);
        await cluster.StartAsync("silo-1");
        await cluster.ConnectAsync();
        await cluster.Client.Registers.Get<string>("pay").WriteAsync("secret", cancellationToken: Token);
        Assert.Equal(readable, await OtherAccount.FindReadableAsync(cluster.Folder));

        // Earlier releases left all files readable.
        await cluster.StopAsync();
        Share(cluster.Folder);
        await cluster.StartAsync("silo-1");
        await cluster.ConnectAsync();
        Assert.Equal(readable, await OtherAccount.FindReadableAsync(cluster.Folder));

        var client = cluster.Client;
        await RunAsync("CREATE TABLE pay AS SELECT 1 AS n");
        await client.Backups.CreateInStoreAsync("store://main/b", withTables: true, Token);
        await client.Backups.CreateInStoreAsync("store://main/earlier", withTables: true, Token);
        Share(_folder.File("store"));
        await client.Backups.CreateInStoreAsync("store://main/b", withTables: true, Token);
        await client.Files.GetAsync("store://main/b", _folder.File("downloaded"), null, Token);
        Assert.All(await OtherAccount.FindReadableAsync(_folder.Path), file => Assert.Matches("^store/tables/", file));
        foreach (var path in (string[])["b", "table-files/*"])
        {
            var refusal = await Assert.ThrowsAsync<SqlFailedException>(
                () => client.Sql.QueryAsync(SqlQuery.FromText($"SELECT content FROM read_blob('store://main/{path}')"), Token));
            Assert.Contains("belongs to a backup", refusal.Message, StringComparison.Ordinal);
        }

        foreach (var mode in (UnixFileMode[])[Private, UnixFileMode.UserRead | UnixFileMode.GroupRead])
        {
            string[] files = [_folder.Write("copy.csv"), _folder.Write("store/copy.csv"), _folder.Write("got"), _folder.Write("fenced")];
            Array.ForEach(files, file => File.SetUnixFileMode(file, mode));
            await RunAsync($"COPY (FROM pay) TO '{files[0]}'");
            await RunAsync("COPY (FROM pay) TO 'store://main/copy.csv'");
            await client.Files.GetAsync("store://main/copy.csv", files[2], null, Token);
            await new FencedFile(files[3]).WriteAsync("n\n1\n"u8.ToArray(), 1, Token);
            Assert.All(files, file => Assert.Equal((mode, "n\n1\n"), (File.GetUnixFileMode(file), File.ReadAllText(file))));
        }

        Task RunAsync(string statement) => client.Sql.ExecuteAsync(SqlQuery.FromText(statement), Token);
    }

    private static void Share(string path)
    {
        File.SetUnixFileMode(path, Directory.Exists(path) ? PublicFolder : Public);
        foreach (var entry in Directory.Exists(path) ? Directory.GetFileSystemEntries(path) : [])
            Share(entry);
    }
}
