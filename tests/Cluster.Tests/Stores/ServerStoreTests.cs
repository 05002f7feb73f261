using Cluster.Silo.Stores;

namespace Cluster.Tests.Stores;

[Trait("length", "long")]
public sealed class SeaweedFsStoreTests(StoreFixture stores) : ServerStoreContract(stores, ObjectServer.SeaweedFs)
{
    [Theory]
    [InlineData(FileStore.PartBytes)]
    [InlineData(FileStore.PartBytes + 1)]
    public async Task Text_IsNotCompressedByTheServer(int length)
    {
        await using var upload = new StoreUpload(await FilledAsync(), "text.txt", Ended);
        var before = VolumeBytes();

        await upload.WriteAsync(Enumerable.Repeat((byte)'a', length).ToArray(), Ended);
        await upload.CommitAsync();

        Assert.InRange(VolumeBytes() - before, length, long.MaxValue);

        long VolumeBytes() => new DirectoryInfo(Stores.Server!.Folder).GetFiles("*.dat").Sum(volume => volume.Length);
    }
}

[Trait("length", "long")]
public sealed class MinioStoreTests(StoreFixture stores) : ServerStoreContract(stores, ObjectServer.MinIO);

public abstract class ServerStoreContract(StoreFixture stores, string program) : StoreContract(stores, program)
{
    [Fact]
    public async Task Files_AreTheSameForRclone_InBothDirections()
    {
        var (store, content) = (await FilledAsync(AwkwardKeys), Bytes(FileStore.PartBytes + 7));
        var remote = $"server:{ObjectServer.Bucket}/{store.Settings.Prefix}";
        using var local = new TemporaryFolder();
        await File.WriteAllBytesAsync(local.File("large"), content, Ended);
        await store.PutFileAsync("large", local.File("large"), Ended);

        await Stores.Server!.RcloneAsync("copy", remote, local.File("copy"));
        await Stores.Server.RcloneAsync("copy", local.File("copy"), $"{remote}back");

        await Assert.AllAsync(AwkwardKeys.Append("large"), async key =>
        {
            var expected = key == "large" ? content : "a"u8.ToArray();
            Assert.True((await File.ReadAllBytesAsync(local.File($"copy/{key}"), Ended)).SequenceEqual(expected));
            var back = Assert.Single(await store.MatchAsync($"back/{key}", Ended));
            Assert.True((await store.ReadAsync(back, Ended)).SequenceEqual(expected));
        });
    }

    [Fact]
    public async Task Listing_OfSeveralPages_IsComplete()
    {
        var isAzure = Program == ObjectServer.Azurite;
        Assert.SkipWhen(isAzure && LongestFactAttribute.WhySkipped is not null, LongestFactAttribute.WhySkipped ?? "");
        var keys = Enumerable.Range(0, isAzure ? 5_050 : 1_050).Select(i => $"p={i % 13}/q{(i % 2 == 0 ? '/' : '.')}{i}").ToList();
        var store = await FilledAsync(keys);

        Assert.Equal(keys.Order(StringComparer.Ordinal), (await store.ListAsync("", Ended)).Select(file => file.Key));
    }

    [Fact]
    public async Task WrongKeyOrBucket_IsNamed_AndIsNoEmptyListing()
    {
        var denied = await Stores.CreateAsync(Program, options => options.SecretKey = "d3Jvbmcga2V5");
        var missing = await Stores.CreateAsync(Program, options => options.Url = Stores.Server!.Url + "-missing");

        var failure = await Assert.ThrowsAsync<StoreException>(() => denied.MatchAsync("x", Ended));

        Assert.Contains("credentials in Cluster:Stores:main", failure.Message);
        Assert.DoesNotContain("d3Jvbmcga2V5", failure.ToString());
        Assert.Contains("does not exist", (await Assert.ThrowsAsync<StoreException>(() => missing.MatchAsync("x", Ended))).Message);
    }

    [Fact]
    public async Task Write_ToAServerThatIsDown_HasAnUnknownOutcome()
    {
        var store = await Stores.CreateAsync(Program, options => options.Endpoint = $"http://127.0.0.1:{FreePorts.Take(1)[0]}/down");

        Assert.True((await Assert.ThrowsAsync<StoreException>(() => store.PutAsync("x", Bytes(1), Ended))).IsTransient);
    }
}

[Trait("length", "long")]
public sealed class RcloneStoreTests(StoreFixture stores) : IClassFixture<StoreFixture>
{
    [Fact]
    public async Task Server_ThatIgnoresConditions_IsReadButNotWritten()
    {
        var (store, ended) = (await stores.CreateAsync(ObjectServer.Rclone), TestContext.Current.CancellationToken);
        await store.Driver.PutAsync("f", "old"u8.ToArray(), overwrite: true, ended);
        var file = Assert.Single(await store.MatchAsync("*", ended));

        var refusal = await Assert.ThrowsAsync<StoreException>(() => store.PutAsync("f", "new"u8.ToArray(), ended));

        Assert.Contains("ignores conditional requests", refusal.Message);
        Assert.Equal("old"u8.ToArray(), await store.ReadAsync(file, ended));
        await store.Driver.PutAsync("f", "new"u8.ToArray(), overwrite: true, ended);
        Assert.True((await Assert.ThrowsAsync<StoreException>(() => store.ReadAsync(file, ended))).IsChanged);
    }
}
