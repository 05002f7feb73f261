using Cluster.Testing;

namespace Cluster.Tests.Stores;

/// <summary>One silo with two folders as stores: <c>main</c>, and <c>archive</c>, which is read-only.</summary>
public sealed class FilesCluster : IAsyncLifetime
{
    private LocalCluster _cluster = null!;

    public TemporaryFolder Folder { get; } = new();

    public ClusterClient Client => _cluster.Client;

    public async ValueTask InitializeAsync()
    {
        Folder.Write("archive/old.txt", "old");
        _cluster = await LocalCluster.StartAsync(options => options.ConfigureSilo = silo =>
        {
            silo.AddClusterStore("main", store => store.Url = Folder.File("main"));
            silo.AddClusterStore("archive", store => (store.Url, store.ReadOnly) = (Folder.File("archive"), true));
        });
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        Folder.Dispose();
    }
}

[CollectionDefinition(nameof(FilesCluster))]
public sealed class FilesClusterDefinition : ICollectionFixture<FilesCluster>;
