using System.Collections.Concurrent;
using Amazon.Runtime;
using Azure.Identity;
using Cluster.Silo.Stores;

namespace Cluster.Tests.Stores;

/// <summary>Documented rules of cloud services that MinIO, SeaweedFS and Azurite do not enforce.</summary>
public sealed class CloudRuleTests : IAsyncDisposable
{
    private static readonly byte[] Content = "abc"u8.ToArray();

    private readonly S3Mock _server = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task Write_ToABucketWithObjectLock_HasAChecksum()
    {
        var digests = new ConcurrentDictionary<string, string?>();
        _server.Rule = (request, key) =>
            request.Method == "PUT" && (digests[key] = request.Headers.ContentMD5) is null ? S3Mock.Error(400, "InvalidRequest") : null;
        var store = await _server.StartAsync();

        await store.PutAsync("whole", Content, Token);
        await store.PutPartAsync("part", await store.BeginAsync("part", Token), 1, Content, Token);

        // The digest of "abc" in RFC 1321.
        Assert.All([digests["whole"], digests["part"]], digest => Assert.Equal("kAFQmDzST7DWlj99KOF/cg==", digest));
    }

    [Fact]
    public async Task MissingKey_AnsweredWith403_DiffersFromAForbiddenKey()
    {
        _server.Versions["secret"] = "\"1\"";
        _server.Rule = (_, key) => key.Length > 0 ? S3Mock.Error(403, "AccessDenied") : null;
        var store = await _server.StartAsync();

        Assert.Null(await store.FindAsync("sec", Token));
        Assert.True((await Assert.ThrowsAsync<StoreException>(() => store.ReadAsync(new("gone", 1, default, "1"), Token))).IsChanged);
        Assert.Contains("permissions", (await Assert.ThrowsAsync<StoreException>(() => store.FindAsync("secret", Token))).Message);
        _server.Rule = (_, _) => S3Mock.Error(403, "AccessDenied");
        Assert.Contains("permissions", (await Assert.ThrowsAsync<StoreException>(() => store.FindAsync("sec", Token))).Message);
    }

    [Fact]
    public async Task Uploads_InADirectoryBucket_AreListedByTheirFolder()
    {
        _server.Rule = (request, _) => request.Headers.ContentMD5.Count > 0 || $"{request.Query["prefix"]}" is [.., not '/']
            ? S3Mock.Error(400, "InvalidRequest")
            : null;
        var store = await _server.StartAsync("lake--use1-az4--x-s3");
        await store.BeginAsync("out/a", Token);
        await store.BeginAsync("out/b", Token);

        Assert.Single(await store.ListUploadsAsync("out/a", Token));
    }

    // Cloudflare R2 allows one write a second to a key. The SDK's three attempts have random pauses, and can all fall within it.
    [LongFact]
    public async Task Write_ThrottledBeyondTheSdksAttempts_Succeeds()
    {
        var store = await _server.StartAsync();
        await store.PutAsync("old", Content, Token);
        var attempts = new ConcurrentDictionary<string, int>();
        _server.Rule = (_, key) => attempts.AddOrUpdate(key, 1, (_, count) => count + 1) <= 3 ? S3Mock.Error(429, "TooManyRequests") : null;

        await Task.WhenAll(store.PutAsync("new", Content, Token), store.DeleteAsync("old", Token));

        Assert.Equal("new", Assert.Single(_server.Versions.Keys));
    }

    // The test throws the SDK's exception itself, because a real search for credentials would call the machine's metadata service.
    [Theory]
    [InlineData("s3")]
    [InlineData("az")]
    public async Task Credentials_ThatThePlatformLacks_AreReportedWithAllReasons(string scheme)
    {
        var endpoint = (await _server.StartAsync()).Settings.Options.Endpoint;
        var store = StoreFixture.Open(new() { Url = $"{scheme}://lake", Endpoint = endpoint, AccessKey = "a", SecretKey = "Yg==" });
        Exception missing = scheme == "s3"
            ? new AmazonClientException("Failed to resolve AWS credentials. Errors:\n\nException 1 of 1: There is no role.\n")
            : new CredentialUnavailableException("DefaultAzureCredential failed to retrieve a token.\r\n- There is no role.");

        var failure = await Assert.ThrowsAsync<StoreException>(() => store.CallAsync<bool>("a", "written", () => throw missing, Token));

        Assert.False(failure.IsTransient);
        Assert.Contains("There is no role. Check the credentials in Cluster:Stores:main", failure.Message);
    }
}
