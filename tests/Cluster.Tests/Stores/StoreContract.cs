using Cluster.Silo.Stores;

namespace Cluster.Tests.Stores;

/// <summary>Contract tests for all kinds of stores.</summary>
public abstract class StoreContract(StoreFixture stores, string? program) : IClassFixture<StoreFixture>
{
    protected static readonly string[] AwkwardKeys =
        ["a b+c.csv", "day=2024-01-01%2012%3A00/x", "ü/中文.txt", Disk.HasWindowsRules ? "q#&=;'.txt" : "q?#&=;'<>.txt", "100%.gz"];

    protected static CancellationToken Ended => TestContext.Current.CancellationToken;

    protected StoreFixture Stores => stores;

    protected string? Program => program;

    [Fact]
    public async Task Listing_IsSorted_AndGivesTheVersionsThatFindGives()
    {
        var store = await FilledAsync(["a0", "a/b", "a.b", "a/c/d", .. AwkwardKeys]);

        var all = await store.ListAsync("", Ended);

        Assert.Equal(AwkwardKeys.Concat(["a.b", "a/b", "a/c/d", "a0"]).Order(StringComparer.Ordinal), all.Select(file => file.Key));
        await Assert.AllAsync(all, async file => Assert.Equal(file.Version, (await store.FindAsync(file.Key, Ended))?.Version));
        Assert.Equal(["a/b", "a/c/"], (await store.ListFolderAsync("a", Ended)).Select(file => file.Key));
        Assert.Equal(["a/c/d"], (await store.ListAsync("a/c", Ended)).Select(file => file.Key));
        Assert.Empty(await store.ListAsync("none/", Ended));
        Assert.Empty(await store.ListAsync("a0/", Ended));
        Assert.Null(await store.FindAsync("a", Ended));
        Assert.Null(await store.FindAsync("a0/x", Ended));
    }

    [Theory]
    [InlineData("s", "s/1.csv s/2.txt s/y/3.csv")]
    [InlineData("s/", "s/1.csv s/2.txt s/y/3.csv")]
    [InlineData("s/**", "s/1.csv s/2.txt s/y/3.csv")]
    [InlineData("s/*.csv", "s/1.csv")]
    [InlineData("s*/?.csv", "s/1.csv s2/4.csv")]
    [InlineData("**/*.csv", "s/1.csv s/y/3.csv s2/4.csv")]
    [InlineData("s/.h/5.csv", "s/.h/5.csv")]
    [InlineData("s/none", "")]
    public async Task Match_FollowsTheRulesOfLocalPaths(string pattern, string expected)
    {
        var store = await FilledAsync("s/1.csv", "s/2.txt", "s/y/3.csv", "s2/4.csv", "s/.h/5.csv", "s/.6.csv");

        Assert.Equal(expected, string.Join(' ', (await store.MatchAsync(pattern, Ended)).Select(file => file.Key)));
    }

    [Fact]
    public async Task Read_OfAReplacedOrDeletedFile_FailsByName()
    {
        var store = await FilledAsync("replaced", "deleted");
        var files = await store.ListAsync("", Ended);

        await store.PutAsync("replaced", "b"u8.ToArray(), Ended);
        await store.DeleteAsync("deleted", Ended);
        await store.DeleteAsync("deleted", Ended);

        Assert.Equal(2, files.Count);
        await Assert.AllAsync(files, async file => Assert.Contains(
            $"store://main/{file.Key} changed",
            (await Assert.ThrowsAsync<StoreException>(() => store.ReadAsync(file, Ended))).Message));
    }

    [Fact]
    public async Task Delete_OfAFolderName_KeepsItsFiles()
    {
        var store = await FilledAsync("a/b");

        await store.DeleteAsync("a", Ended);

        Assert.Single(await store.ListAsync("a/", Ended));
    }

    [Fact]
    public async Task TryCreate_ByRacingWriters_HasOneWinner_WhoseRetrySucceeds()
    {
        var store = await FilledAsync();

        // SeaweedFS makes each loser wait a second for the key's lock.
        for (var round = 0; round < (program == ObjectServer.SeaweedFs ? 2 : 20); round++)
        {
            var key = $"log/{round}";
            var won = await Task.WhenAll(Enumerable.Range(0, 4).Select(writer => store.TryCreateAsync(key, new[] { (byte)writer }, Ended)));

            byte[] winner = [(byte)Assert.Single(won.Index(), writer => writer.Item).Index];
            Assert.Equal(winner, await store.ReadAsync((await store.FindAsync(key, Ended))!, Ended));
            Assert.True(await store.TryCreateAsync(key, winner, Ended));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(FileStore.PartBytes)]
    [InlineData(FileStore.PartBytes + 1)]
    public async Task Upload_IsUnseenUntilCommitted_AndIsReadInRanges(int length)
    {
        var (store, content) = (await FilledAsync("f"), Bytes(length));
        await using var upload = new StoreUpload(store, "f", Ended);
        await upload.WriteAsync(content, Ended);
        await upload.PrepareAsync();
        Assert.Equal(1, Assert.Single(await store.ListAsync("", Ended)).Length);

        var file = await upload.CommitAsync();

        Assert.Equal(file.Version, Assert.Single(await store.ListAsync("", Ended)).Version);
        Assert.True((await store.ReadAsync(file, Ended)).SequenceEqual(content));
        using var reader = store.OpenSeekable(file with { Version = "" }, Ended);
        foreach (var offset in new[] { length / 2, 0, Math.Max(0, length - 10) })
        {
            var range = new byte[100_000];
            reader.Position = offset;
            Assert.True(content.Skip(offset).Take(range.Length).SequenceEqual(range[..reader.Read(range)]));
        }
    }

    [Fact]
    public async Task Upload_ContinuedByAnotherSilo_AndCompletedTwice_WritesOneVersion()
    {
        var (store, content) = (await FilledAsync(), Bytes(FileStore.PartBytes + 5));
        var other = StoreFixture.Open(store.Settings.Options);
        var id = await store.BeginAsync("f", Ended);
        var first = await store.PutPartAsync("f", id, 1, content.AsMemory(..^5), Ended);
        await store.PutPartAsync("f", id, 2, content.AsMemory(^5), Ended);
        string[] tags = [first, await other.PutPartAsync("f", id, 2, content.AsMemory(^5), Ended)];

        var file = await other.CompleteAsync("f", id, tags, Ended);

        Assert.Equal(file, await store.CompleteAsync("f", id, tags, Ended));
        await store.AbortAsync("f", id, Ended);
        Assert.True((await store.ReadAsync(file, Ended)).SequenceEqual(content));
        await store.PutAsync("f", Bytes(3), Ended);
        await Assert.ThrowsAsync<StoreException>(() => store.CompleteAsync("f", id, tags, Ended));
    }

    [Fact]
    public async Task Upload_DisposedOrAbortedFromTheListing_LeavesTheOldFile()
    {
        var store = await FilledAsync("f");
        await store.BeginAsync("f", Ended);
        await using (var upload = new StoreUpload(store, "f", Ended))
            upload.Write(Bytes(FileStore.PartBytes + 1));

        var open = await store.ListUploadsAsync("f", Ended);
        await Task.WhenAll(open.Select(id => store.AbortAsync("f", id, Ended)));

        Assert.Equal(program == ObjectServer.Azurite ? 0 : 1, open.Count);
        Assert.Empty(await store.ListUploadsAsync("f", Ended));
        Assert.Equal(1, Assert.Single(await store.ListAsync("", Ended)).Length);
    }

    protected static byte[] Bytes(int length)
    {
        var bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        return bytes;
    }

    private protected async Task<FileStore> FilledAsync(params IEnumerable<string> keys)
    {
        var store = await stores.CreateAsync(program);
        await Parallel.ForEachAsync(keys, Ended, async (key, token) => await store.PutAsync(key, "a"u8.ToArray(), token));
        return store;
    }
}
