using System.Security.Cryptography;
using Cluster.Files;
using Cluster.Testing;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Stores;

[Collection(nameof(FilesCluster))]
public sealed class ClusterFilesTests(FilesCluster cluster) : IDisposable
{
    private const int Piece = IFilesGrain.PieceBytes;

    private readonly TemporaryFolder _local = new();
    private readonly ClusterFiles _files = cluster.Client.Files;

    public static TheoryData<string> Steps =>
        [.. FullSize.OneOrAll([nameof(IFilesGrain.PutPartAsync), nameof(IFilesGrain.CompleteAsync), nameof(IFilesGrain.ReadAsync)])];

    public static TheoryData<string> Changes =>
        [.. FullSize.OneOrAll([nameof(IFilesGrain.PutAsync), nameof(IFilesGrain.DeleteAsync), nameof(IFilesGrain.CompleteAsync)])];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _local.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(Piece - 1)]
    [InlineData(Piece)]
    [InlineData((2 * Piece) + 1)]
    public async Task PutAndGet_AroundTheSizeOfAPiece_KeepEveryByte(int length)
    {
        var content = RandomNumberGenerator.GetBytes(length);
        var sent = new List<long>();

        var put = await _files.PutAsync(new MemoryStream(content), $"store://main/sizes/{length}", new Reporter(sent.Add), Cancel);
        var got = await _files.GetAsync(put.Path, _local.File("new/copy"), null, Cancel);

        Assert.Equal((length, length, put), (put.Length, sent[^1], got));
        AssertContent(content, cluster.Folder.File($"main/sizes/{length}"));
        AssertContent(content, _local.File("new/copy"));
    }

    [Fact]
    public async Task PutAndDelete_ThatNameAnEarlierVersion_AreRefused()
    {
        const string path = "store://main/seen";
        Task<FileEntry> PutAsync(string seen, int length) =>
            _files.IfMatch(seen).PutAsync(new MemoryStream(new byte[length]), path, null, Cancel);
        var first = await PutAsync("none", 1);
        var second = await PutAsync(first.ETag, 2);

        await Assert.ThrowsAsync<StateChangedException>(() => PutAsync("none", 3));
        await Assert.ThrowsAsync<StateChangedException>(() => PutAsync(first.ETag, Piece));
        await Assert.ThrowsAsync<StateChangedException>(() => _files.IfMatch(first.ETag).DeleteAsync(path, Cancel));

        Assert.True(await _files.IfMatch(second.ETag).DeleteAsync(path, Cancel));
    }

    [Fact]
    public async Task Puts_ThatAllSawNoFile_LetOneWin()
    {
        const string path = "store://main/raced";
        var puts = Enumerable.Range(1, 8)
            .Select(length => _files.IfMatch("none").PutAsync(new MemoryStream(new byte[length]), path, null, Cancel)).ToList();
        await Assert.ThrowsAsync<StateChangedException>(() => Task.WhenAll(puts));

        var winner = Assert.Single(puts, put => put.Exception?.InnerException is not StateChangedException);
        Assert.Equal(await winner, await _files.FindAsync(path, Cancel));
    }

    [Fact]
    public async Task Open_AfterSeeks_ReadsAcrossPieces()
    {
        var content = RandomNumberGenerator.GetBytes(Piece + 10);
        await _files.PutAsync(new MemoryStream(content), "store://main/seek", null, Cancel);
        await using var stream = await _files.OpenAsync("store://main/seek", Cancel);
        var read = new byte[20];

        stream.Seek(-20, SeekOrigin.End);
        await stream.ReadExactlyAsync(read, Cancel);

        Assert.Equal(content[^20..], read);
        Assert.Equal(-1, stream.ReadByte());
        stream.Position = 3;
        Assert.Equal(content[3], stream.ReadByte());
    }

    [Theory]
    [InlineData("list", false, "a.csv|b 1.csv|b [1].csv|sub/")]
    [InlineData("list/", true, "a.csv|b 1.csv|b [1].csv|sub/c.csv")]
    [InlineData("list/a*.csv", false, "a.csv")]
    [InlineData("list/b [1].csv", false, "b [1].csv")]
    [InlineData("list/[a].csv", false, "")]
    [InlineData("lis", true, "")]
    public async Task List_OfAFolderFileOrGlob_HasItsEntries(string key, bool recursive, string expected)
    {
        Array.ForEach(["a.csv", "b 1.csv", "b [1].csv", "sub/c.csv"], name => cluster.Folder.Write($"main/list/{name}"));

        var entries = await _files.ListAsync($"store://main/{key}", recursive, Cancel);

        Assert.Equal(expected, string.Join('|', entries.Select(entry => entry.Path["store://main/list/".Length..])));
    }

    [Fact]
    public async Task Get_OfAFileThatChanges_FailsByName_AndKeepsTheLocalFile()
    {
        await _files.PutAsync(new MemoryStream(new byte[Piece + 1]), "store://main/changing", null, Cancel);
        var local = _local.Write("copy", "before");
        var replace = new Reporter(_ => File.WriteAllBytes(cluster.Folder.File("main/changing"), new byte[Piece + 2]));

        var failure = await Assert.ThrowsAsync<FileStoreException>(() => _files.GetAsync("store://main/changing", local, replace, Cancel));

        Assert.Equal(FileStoreError.Changed, failure.Error);
        Assert.Contains("store://main/changing", failure.Message, StringComparison.Ordinal);
        AssertContent("before"u8, Assert.Single(Directory.GetFiles(_local.Path)));
    }

    [Fact]
    public async Task Put_Cancelled_KeepsTheOldFile_AndNoParts()
    {
        var stored = cluster.Folder.Write("main/cancelled", "old");
        var before = Directory.GetFiles(cluster.Folder.Path, "*", SearchOption.AllDirectories);
        using var stop = new CancellationTokenSource();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            _files.PutAsync(new MemoryStream(new byte[Piece + 1]), "store://main/cancelled", new Reporter(_ => stop.Cancel()), stop.Token));

        AssertContent("old"u8, stored);
        Assert.Empty(Directory.GetFiles(cluster.Folder.Path, "*", SearchOption.AllDirectories).Except(before));
    }

    [Theory]
    [InlineData("sales.csv", "is not in a store")]
    [InlineData("store://main", "is a folder")]
    [InlineData("store://main/raw/", "is a folder")]
    [InlineData("store://mian/a.csv", "mian")]
    [InlineData("store://main/../archive/old.txt", "..")]
    [InlineData("store://archive/old.txt", "read-only")]
    public async Task PutAndDelete_WithAnUnusablePath_AreRefused(string path, string reason)
    {
        FileStoreException[] failures =
        [
            await Assert.ThrowsAsync<FileStoreException>(() => _files.PutAsync(Stream.Null, path, null, Cancel)),
            await Assert.ThrowsAsync<FileStoreException>(() => _files.DeleteAsync(path, Cancel)),
        ];

        Assert.All(failures, failure => Assert.Contains(reason, failure.Message, StringComparison.Ordinal));
        AssertContent("old"u8, cluster.Folder.File("archive/old.txt"));
    }

    [Fact]
    public async Task Delete_ReportsWhetherTheFileExisted()
    {
        cluster.Folder.Write("main/gone");

        Assert.True(await _files.DeleteAsync("store://main/gone", Cancel));
        Assert.False(await _files.DeleteAsync("store://main/gone", Cancel));
        var failure = await Assert.ThrowsAsync<FileStoreException>(() => _files.OpenAsync("store://main/gone", Cancel));
        Assert.Equal(FileStoreError.NotFound, failure.Error);
    }

    [LongestTheory]
    [MemberData(nameof(Steps))]
    public async Task Transfer_WhoseSiloDiesBeforeItResponds_ContinuesOnAnother(string method)
    {
        var victim = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var silos = await StartSilosAsync(method, victim);
        var content = RandomNumberGenerator.GetBytes(Piece + 1);

        var transfer = TransferAsync();
        await await Task.WhenAny(victim.Task, transfer);
        await silos.KillSiloAsync(await victim.Task);
        await transfer;

        AssertContent(content, _local.File("copy"));

        async Task TransferAsync()
        {
            await silos.Client.Files.PutAsync(new MemoryStream(content), "store://main/large", null, Cancel);
            await silos.Client.Files.GetAsync("store://main/large", _local.File("copy"), null, Cancel);
        }
    }

    [LongestTheory]
    [MemberData(nameof(Changes))]
    public async Task Change_WhoseSiloDiesBeforeItResponds_HasAnUnknownOutcome_AndKeepsALaterWrite(string method)
    {
        var victim = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var silos = await StartSilosAsync(method, victim);
        var stored = _local.Write("store/a", "old");
        var content = new MemoryStream(new byte[method == nameof(IFilesGrain.PutAsync) ? 1 : Piece]);

        Task change = method == nameof(IFilesGrain.DeleteAsync)
            ? silos.Client.Files.DeleteAsync("store://main/a", Cancel)
            : silos.Client.Files.PutAsync(content, "store://main/a", null, Cancel);
        await await Task.WhenAny(victim.Task, change);
        await silos.Client.Files.PutAsync(new MemoryStream("later"u8.ToArray()), "store://main/a", null, Cancel);
        await silos.KillSiloAsync(await victim.Task);

        Assert.Contains("may or may not", (await Assert.ThrowsAsync<OutcomeUnknownException>(() => change)).Message);
        AssertContent("later"u8, stored);
    }

    [LongestFact]
    public async Task Files_InS3_AreExchangedWithRclone()
    {
        await using var server = await ObjectServer.TryStartAsync();
        Assert.SkipWhen(server is null, ObjectServer.WhyNot());
        await using var silos = new EmbeddedCluster();
        await silos.StartSiloAsync("one", silo => silo.AddS3Stores(), server.Settings);
        var files = (await silos.StartClientAsync()).Files;
        var content = RandomNumberGenerator.GetBytes(Piece + 1);

        await files.PutAsync(new MemoryStream(content), "store://main/ours/a+b ü", null, Cancel);
        await server.RcloneAsync("copyto", "server:lake/ours/a+b ü", _local.File("fetched"));
        await server.RcloneAsync("copyto", _local.File("fetched"), "server:lake/theirs/c");
        await files.GetAsync("s3://lake/theirs/c", _local.File("copy"), null, Cancel);

        AssertContent(content, _local.File("fetched"));
        AssertContent(content, _local.File("copy"));
        Assert.Equal("store://main/theirs/", (await files.FindAsync("s3://lake/theirs", Cancel))?.Path);
        Assert.Equal("a+b ü", Assert.Single(await files.ListAsync("store://main/ours", false, Cancel)).Name);
    }

    [LongFact]
    public async Task Rule_ForAFolder_AllowsWritingOnlyThere()
    {
        const string Foreign = "store://main/salespeople.csv";
        var foreign = _local.Write("salespeople.csv", "kept");
        using var certificates = new TestCertificates();
        await using var silos = new EmbeddedCluster();
        await silos.StartSiloAsync("one", settings: new(certificates.Issue("silo"))
        {
            ["Cluster:Stores:main:Url"] = _local.Path,
            ["Cluster:Access:billing"] = "files:main/sales/*",
        });
        var files = (await silos.StartClientAsync(settings: certificates.Issue("billing"))).Files;

        await files.PutAsync(new MemoryStream(new byte[Piece]), "store://main/sales/a", null, Cancel);
        Assert.Equal(Piece, (await files.GetAsync("store://main/sales/a", _local.File("copy"), null, Cancel)).Length);
        await Assert.ThrowsAsync<AccessDeniedException>(() => files.GetAsync(Foreign, _local.File("copy"), null, Cancel));
        Assert.True(await files.DeleteAsync("store://main/sales/a", Cancel));
        var denied = await Assert.ThrowsAsync<AccessDeniedException>(() => files.PutAsync(Stream.Null, Foreign, null, Cancel));
        await Assert.ThrowsAsync<AccessDeniedException>(() => files.PutAsync(new MemoryStream(new byte[Piece]), Foreign, null, Cancel));
        await Assert.ThrowsAsync<AccessDeniedException>(() => files.DeleteAsync(Foreign, Cancel));
        await Assert.ThrowsAsync<FileStoreException>(() => files.DeleteAsync("store://main/sales/../salespeople.csv", Cancel));

        Assert.Contains("the role developer or the rule files:main/salespeople.csv", denied.Message, StringComparison.Ordinal);
        AssertContent("kept"u8, foreign);
    }

    private static void AssertContent(ReadOnlySpan<byte> expected, string file) =>
        Assert.True(expected.SequenceEqual(File.ReadAllBytes(file)), $"{file} has other bytes.");

    /// <summary>Starts three silos. The first one that runs a method reports its name, and withholds the response.</summary>
    private Task<LocalCluster> StartSilosAsync(string method, TaskCompletionSource<string> victim)
    {
        return LocalCluster.StartAsync(options => (options.Silos, options.ConfigureSilo) = (3, Configure), Cancel);

        void Configure(ISiloBuilder silo) => silo.AddClusterStore("main", store => store.Url = _local.File("store"))
            .AddIncomingGrainCallFilter(async call =>
            {
                await call.Invoke();
                if (call.Grain is IFilesGrain && call.MethodName == method
                    && victim.TrySetResult(call.TargetContext.ActivationServices.GetRequiredService<ILocalSiloDetails>().Name))
                {
                    await new TaskCompletionSource().Task;
                }
            });
    }

    /// <summary>Unlike <see cref="Progress{T}"/>, runs before the transfer continues.</summary>
    private sealed class Reporter(Action<long> report) : IProgress<long>
    {
        public void Report(long value) => report(value);
    }
}
