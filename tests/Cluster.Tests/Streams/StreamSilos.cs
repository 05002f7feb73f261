using Cluster.Streams;
using Cluster.Tests.Hosting;
using Cluster.Tests.Sql;
using Microsoft.Extensions.Hosting;
using Orleans.Hosting;

namespace Cluster.Tests.Streams;

/// <summary>Two silos in this process that run the functions of these tests, with SQL, Kafka, ONNX and a store.</summary>
public sealed class StreamSilos : IAsyncLifetime
{
    private const string StoreUrl = "Cluster:Stores:main:Url";

    private readonly EmbeddedCluster _cluster = new();
    private readonly TemporaryFolder _store = new();

    public ClusterClient Client { get; private set; } = null!;

    public ClusterStreams Streams => Client.Streams;

    public IReadOnlyList<IHost> Silos { get; private set; } = [];

    public async ValueTask InitializeAsync()
    {
        var settings = new Dictionary<string, string?> { ["Cluster:Sql:Worker"] = QueryFiles.Worker, [StoreUrl] = _store.Path };
        Silos = await Task.WhenAll(
            Enumerable.Range(1, 2)
                .Select(number => _cluster.StartSiloAsync($"silo-{number}", silo => silo.AddKafkaStreams().AddOnnxModels(), settings)));

        // Parallel tests share this process, and their garbage collections can pause it for longer than the default timeout.
        Client = await _cluster.StartClientAsync(client => client.CallTimeout = TimeSpan.FromSeconds(30));
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _store.Dispose();
    }

    /// <summary>Waits until a view has these rows and no others.</summary>
    public Task ShowsAsync<T>(string view, params T[] rows) =>
        Eventually.GivesAsync(async () => TextOf(await Streams.ReadViewAsync<T>(view)), found => found == TextOf(rows));

    private static string TextOf<T>(IEnumerable<T> rows) => string.Join("; ", rows.Select(row => $"{row}").Order(StringComparer.Ordinal));
}

/// <summary>Tests that share the silos of <see cref="StreamSilos"/>.</summary>
[CollectionDefinition(nameof(StreamSilos))]
public sealed class StreamSilosCollection : ICollectionFixture<StreamSilos>;

internal sealed record Purchase(string Shop, decimal Price, DateTime Time = default);

internal sealed record Takings(string Shop, decimal Total);
