using Cluster.Graphs;
using Cluster.Tests.Learning;
using Orleans.Configuration;
using Orleans.Hosting;

namespace Cluster.Tests.Graphs;

/// <summary>Silos with a store, and with limits so low that graphs of some thousand edges behave like large ones.</summary>
public sealed class GraphCluster : IAsyncLifetime
{
    public TemporaryFolder Folder { get; } = new();

    public TemporaryFolder Store { get; } = new();

    public ClusterGraphs Graphs => Silos.Client.Graphs;

    internal LearningCluster Silos { get; private set; } = null!;

    public async Task StartAsync(short silos, int blockBytes, bool losesASilo = false) => Silos = await LearningCluster.StartAsync(
        silos,
        silo => silo.AddClusterStore("main", store => store.Url = Store.Path)
            .AddClusterFiles(files => files.Folders.Add(Folder.Path))
            .AddClusterLearning(options => (options.BlockBytes, options.MemoryBytes) = (blockBytes, 16 << 20))
            .Configure<SiloMessagingOptions>(messaging => messaging.MaxMessageBodySize = 1 << 20),
        losesASilo);

    public async ValueTask InitializeAsync() => await StartAsync(2, 1 << 10);

    public string Write(string text) => Folder.Write($"{Guid.NewGuid():N}.csv", text);

    public Task<Graph> ReadAsync(string text, GraphOptions? options = null) =>
        Graphs.ReadAsync(Write(text), options, TestContext.Current.CancellationToken);

    /// <summary>Runs an algorithm, and returns its CSV file.</summary>
    public async Task<string> CsvAsync<T>(GraphQuery<T> query, IProgress<global::Cluster.Learning.TrainingProgress>? progress = null)
        where T : struct
    {
        var file = Write("");
        await query.RunAsync(0, file, escapeFormulas: false, progress, TestContext.Current.CancellationToken);
        return await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await Silos.DisposeAsync();
        Folder.Dispose();
        Store.Dispose();
    }
}

[CollectionDefinition(nameof(GraphCluster))]
public sealed class GraphClusterCollection : ICollectionFixture<GraphCluster>;
