using System.Collections.Concurrent;
using Cluster.Silo.Stores;
using Cluster.Tests.Hosting;
using Cluster.Tests.Sql;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Files;

/// <summary>
/// Two silos with two stores in the same folder: <c>main</c>, which poses as <c>s3://bucket/lake</c> and fails on request, and the
/// read-only <c>archive</c>.
/// </summary>
public sealed class StoreSilos : IAsyncLifetime
{
    private readonly EmbeddedCluster _cluster = new();
    private IHost[] _silos = [];

    public TemporaryFolder Folder { get; } = new();

    public ClusterClient Client { get; private set; } = null!;

    /// <summary>How many more times a request fails, such as <c>open sales.csv</c>.</summary>
    public ConcurrentDictionary<string, int> Failures { get; } = [];

    public long CachedBytes => _silos.Sum(silo => silo.Services.GetRequiredService<FileCache>().FetchedBytes);

    internal FileStore Store => _silos[0].Services.GetRequiredService<FileStores>().Resolve("store://main/").Store;

    public async ValueTask InitializeAsync()
    {
        var settings = new Dictionary<string, string?>
        {
            ["Cluster:Sql:Worker"] = QueryFiles.Worker,
            ["Cluster:Data:BytesPerSilo"] = "1",
            ["Cluster:Learning:BlockBytes"] = "32768",
            ["Cluster:Learning:SplitBytes"] = "0",
            ["Cluster:Stores:main:Url"] = "s3://bucket/lake",
            ["Cluster:Stores:main:Endpoint"] = "http://127.0.0.1:1",
            ["Cluster:Stores:main:AccessKey"] = "unused",
            ["Cluster:Stores:main:SecretKey"] = "unused",
            ["Cluster:Stores:archive:Url"] = Folder.Path,
            ["Cluster:Stores:archive:ReadOnly"] = "true",
        };
        var scheme = new StoreScheme("s3", _ => new FailingDriver(new FolderDriver(Folder.Path, [], TimeProvider.System), Failures));
        _silos = await Task.WhenAll(
            Enumerable.Range(1, 2).Select(i => _cluster.StartSiloAsync($"silo-{i}", silo => silo.Services.AddSingleton(scheme), settings)));
        Client = await _cluster.StartClientAsync();
    }

    /// <summary>Copies a file of tests/data to the same key in the store.</summary>
    public Task PutSampleAsync(string key) => Store.PutFileAsync(key, Path.Combine(Repository.Root, "tests", "data", key), default);

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        Folder.Dispose();
    }

    private sealed class FailingDriver(FolderDriver folder, ConcurrentDictionary<string, int> failures) : IStoreDriver
    {
        public IAsyncEnumerable<StoredFile> ListAsync(string prefix, bool recursive, CancellationToken cancellationToken) =>
            folder.ListAsync(prefix, recursive, cancellationToken);

        public Task<StoredFile?> FindAsync(string key, CancellationToken cancellationToken) =>
            Serve($"find {key}").FindAsync(key, cancellationToken);

        public Task<Stream?> OpenAsync(StoredFile file, long offset, long length, CancellationToken cancellationToken) =>
            Serve($"{(offset == 0 ? "open" : "seek")} {file.Key}").OpenAsync(file, offset, length, cancellationToken);

        public Task<bool> PutAsync(string key, ReadOnlyMemory<byte> content, bool overwrite, CancellationToken cancellationToken) =>
            Serve($"put {key}").PutAsync(key, content, overwrite, cancellationToken);

        public Task DeleteAsync(string key, CancellationToken cancellationToken) => folder.DeleteAsync(key, cancellationToken);

        public Task<string> BeginAsync(string key, CancellationToken cancellationToken) => folder.BeginAsync(key, cancellationToken);

        public Task<string> PutPartAsync(
            string key, string uploadId, int number, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
            Serve($"part {key}").PutPartAsync(key, uploadId, number, content, cancellationToken);

        public Task<bool> CompleteAsync(string key, string uploadId, IReadOnlyList<string> tags, CancellationToken cancellationToken) =>
            Serve($"complete {key}").CompleteAsync(key, uploadId, tags, cancellationToken);

        public Task AbortAsync(string key, string uploadId, CancellationToken cancellationToken) =>
            Serve($"abort {key}").AbortAsync(key, uploadId, cancellationToken);

        public Task<IReadOnlyList<string>> ListUploadsAsync(string key, CancellationToken cancellationToken) =>
            folder.ListUploadsAsync(key, cancellationToken);

        public int? StatusOf(Exception failure) => folder.StatusOf(failure);

        private FolderDriver Serve(string request) =>
            failures.AddOrUpdate(request, -1, (_, left) => left - 1) < 0 ? folder : throw new HttpRequestException("connection reset");
    }
}

[CollectionDefinition(nameof(StoreSilos))]
public sealed class StoreSilosCollection : ICollectionFixture<StoreSilos>;
