using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Stores.Azure;
using Cluster.Tests.Tables;

namespace Cluster.Tests.Stores;

[Trait("length", "long")]
public sealed class AzuriteStoreTests(StoreFixture stores) : ServerStoreContract(stores, ObjectServer.Azurite)
{
    [Fact]
    public async Task Name_ThatEndsWithADot_IsRefused_ButAnOldPartitionStaysUsable()
    {
        const string Old = "shop=Acme Inc./a";
        var store = await FilledAsync("a");
        await Blob(store, Old).UploadAsync(new MemoryStream([1]), new BlobUploadOptions(), Ended);
        Func<Task>[] requests =
        [
            () => store.PutAsync("a.", Bytes(1), Ended), () => store.PutAsync(Old, Bytes(1), Ended), () => store.BeginAsync(Old, Ended),
            () => store.DeleteAsync("a.", Ended), () => store.FindAsync("a.", Ended),
        ];

        await Assert.AllAsync(requests, async act => Assert.Contains("a dot", (await Assert.ThrowsAsync<StoreException>(act)).Message));

        Assert.Single(await store.ReadAsync((await store.FindAsync(Old, Ended))!, Ended));
        await store.DeleteAsync(Old, Ended);
        Assert.Equal("a", Assert.Single(await store.ListAsync("", Ended)).Key);
    }

    [Fact]
    public async Task Delete_OfABlobWithASnapshot_DeletesIt()
    {
        var store = await FilledAsync("a");
        await Blob(store, "a").CreateSnapshotAsync(cancellationToken: Ended);

        await store.DeleteAsync("a", Ended);

        Assert.Empty(await store.ListAsync("", Ended));
    }

    [Theory]
    [InlineData(4)]
    [InlineData(8)]
    [InlineData(64)]
    public async Task Upload_OverAnotherToolsBlocks_SucceedsOrNamesTheRemedy(int idBytes)
    {
        var store = await FilledAsync();
        await Blob(store, "a").StageBlockAsync(Convert.ToBase64String(Bytes(idBytes)), new MemoryStream([9]), options: null, Ended);
        var id = await store.BeginAsync("a", Ended);
        if (idBytes < 8)
        {
            Assert.Contains("empty file", (await Assert.ThrowsAsync<StoreException>(() => SendAsync(1))).Message);
            await store.PutAsync("a", Array.Empty<byte>(), Ended);
            await store.DeleteAsync("a", Ended);
        }

        var file = await store.CompleteAsync("a", id, [await SendAsync(1), await SendAsync(2)], Ended);

        Assert.Equal([1, 2], await store.ReadAsync(file, Ended));

        Task<string> SendAsync(byte part) => store.PutPartAsync("a", id, part, new[] { part }, Ended);
    }

    // Azurite has no hierarchical namespace. The test creates the blobs by which such an account lists its folders.
    [Fact]
    public async Task DropTable_WithFolderObjects_DeletesItsEmptyFolders()
    {
        var store = await FilledAsync();
        var settings = Stores.Server!.Settings;
        settings["Cluster:Stores:main:Url"] = store.Settings.Options.Url;
        await using var silos = new TableSilos { Settings = settings, Count = 1 };
        await silos.InitializeAsync();
        await silos.WriteAsync("a", WriteMode.Create, [new Visit(1, "Acme Inc.")], "Shop");
        await silos.WriteAsync("b", WriteMode.Create, [1]);
        await store.PutAsync("tables/b/notes/mine", Bytes(1), Ended);
        var marker = new BlobUploadOptions { Metadata = new Dictionary<string, string> { ["hdi_isfolder"] = "true" } };
        foreach (var folder in "a,a/_delta_log,a/Shop=Acme Inc%2E,ab,b,b/_delta_log,b/notes".Split(','))
            await Blob(store, $"tables/{folder}").UploadAsync(new MemoryStream(), marker, Ended);

        await silos.Catalog.DropAsync("a", isView: false, TableSilos.NewId(), Ended);
        await silos.Catalog.DropAsync("b", isView: false, TableSilos.NewId(), Ended);

        var root = $"{store.Settings.Prefix}tables/";
        var left = AzureDriver.Connect(store.Settings).GetBlobsAsync(BlobTraits.None, BlobStates.None, root, Ended);
        Assert.Equal(["ab", "b", "b/notes", "b/notes/mine"], await left.Select(blob => blob.Name[root.Length..]).ToListAsync(Ended));
    }

    private static BlockBlobClient Blob(FileStore store, string key) =>
        AzureDriver.Connect(store.Settings).GetBlockBlobClient(store.Settings.Prefix + key);
}
