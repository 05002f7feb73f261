using Cluster.Silo;
using Cluster.Silo.Stores;
using Cluster.Stores.Azure;
using Cluster.Stores.S3;

namespace Cluster.Tests.Stores;

/// <summary>Empty stores on one server, which starts when a test first needs it.</summary>
public sealed class StoreFixture : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();

    internal ObjectServer? Server { get; private set; }

    public async ValueTask DisposeAsync()
    {
        _folder.Dispose();
        await (Server?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    internal static FileStore Open(ClusterStoreOptions options)
    {
        var settings = new StoreSettings("main", options);
        return new FileStore(settings, settings.Scheme switch
        {
            "s3" => new S3Driver(settings),
            "az" => new AzureDriver(settings),
            _ => new FolderDriver(options.Url!, [], TimeProvider.System),
        });
    }

    /// <summary>Creates a store on the server that a program runs, or in a folder if the program is null.</summary>
    internal async Task<FileStore> CreateAsync(string? program = null, Action<ClusterStoreOptions>? change = null)
    {
        var options = new ClusterStoreOptions { Url = _folder.File($"{Guid.NewGuid():N}") };
        if (program is not null)
        {
            Assert.SkipWhen(LongFactAttribute.WhySkipped is not null, LongFactAttribute.WhySkipped ?? "");
            Server ??= await ObjectServer.TryStartAsync(program);
            Assert.SkipWhen(Server is null, ObjectServer.WhyNot(program));
            (options.Url, options.Endpoint) = ($"{Server.Url}/{Guid.NewGuid():N}", Server.Endpoint);
            (options.AccessKey, options.SecretKey) = (ObjectServer.AccessKey, ObjectServer.SecretKey);
        }

        if (program == ObjectServer.Azurite)
            await AzureDriver.Connect(new StoreSettings("main", options)).CreateIfNotExistsAsync();

        change?.Invoke(options);
        return Open(options);
    }
}
