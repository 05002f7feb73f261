using Cluster.Silo.Stores;

namespace Cluster.Tests.Stores;

public sealed class FolderStoreTests(StoreFixture stores) : StoreContract(stores, null)
{
    [Fact]
    public async Task File_OverwrittenInPlaceDuringARead_FailsTheRead()
    {
        var store = await FilledAsync("f");
        await using var reader = await store.OpenAsync((await store.FindAsync("f", Ended))!, 0, 1, Ended);

        await File.WriteAllTextAsync(Path.Combine(store.Settings.Options.Url!, "f"), "b", Ended);

        Assert.True(Assert.Throws<StoreException>(() => reader.ReadByte()).IsChanged);
    }

    [Fact]
    public async Task LinkOutOfTheFolder_AndTheSilosOwnData_AreRefused()
    {
        SkipTest.WithoutLinks();
        using var outside = new TemporaryFolder();
        var settings = (await FilledAsync("registers/log")).Settings;
        var root = settings.Options.Url!;
        var store = new FileStore(settings, new FolderDriver(root, [Path.Combine(root, "registers")], TimeProvider.System));
        Directory.CreateSymbolicLink(Path.Combine(root, "link"), outside.Path);

        Assert.Contains("leads out", (await Assert.ThrowsAsync<StoreException>(() => store.PutAsync("link/f", default, Ended))).Message);
        Assert.Contains("own data", (await Assert.ThrowsAsync<StoreException>(() => store.FindAsync("registers/log", Ended))).Message);
    }

    [Fact]
    public async Task Upload_WithAShortPart_IsRefused()
    {
        var store = await FilledAsync();
        var id = await store.BeginAsync("f", Ended);
        string[] tags = [await store.PutPartAsync("f", id, 1, Bytes(1), Ended), await store.PutPartAsync("f", id, 2, Bytes(1), Ended)];

        await Assert.ThrowsAsync<StoreException>(() => store.CompleteAsync("f", id, tags, Ended));
        Assert.Null(await store.FindAsync("f", Ended));
    }

    [Fact]
    public async Task WritesAndDeletions_RacingInOneFolder_Succeed_AndLeaveNoFolder()
    {
        var store = await FilledAsync();

        await Parallel.ForAsync(0, 200, Ended, async (i, token) =>
        {
            Assert.True(await store.TryCreateAsync($"a/b/{i}", Bytes(1), token));
            await store.DeleteAsync($"a/b/{i}", token);
        });

        Assert.Empty(await store.ListFolderAsync("", Ended));
    }

    [Fact]
    public async Task Cache_FetchesEachVersionOnce_AndDropsOnlyUnusedCopies()
    {
        using var folder = new TemporaryFolder();
        using var cache = new FileCache(folder.Path, capacity: 2);
        var store = await FilledAsync("a", "b", "c");
        async Task<CachedFile> GetAsync(string key) => await cache.GetAsync(store, (await store.FindAsync(key, Ended))!, Ended);

        var a = await Task.WhenAll(Task.Run(() => GetAsync("a")), Task.Run(() => GetAsync("a")));
        var b = await GetAsync("b");
        a[0].Dispose();
        Assert.Equal(2, cache.FetchedBytes);
        Assert.Contains("Cluster:Files:CacheBytes", (await Assert.ThrowsAsync<StoreException>(() => GetAsync("c"))).Message);

        b.Dispose();
        await store.PutAsync("a", "z"u8.ToArray(), Ended);
        using var replaced = await GetAsync("a");
        Assert.Equal(("a", "z", false), (File.ReadAllText(a[1].Path), File.ReadAllText(replaced.Path), File.Exists(b.Path)));
    }
}
