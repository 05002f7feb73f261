using System.Text.Json;
using Cluster.Learning;
using Cluster.Learning.Running;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.TestingHost;

namespace Cluster.Tests.Learning;

/// <summary>In-process silos and a client for training. Blocks are small, so that every silo gets some.</summary>
internal sealed class LearningCluster : IAsyncDisposable
{
    private static readonly Lazy<JsonDocument> Golden = new(() => JsonDocument.Parse(System.IO.File.ReadAllText(File("golden.json"))));

    private LearningCluster(InProcessTestCluster silos)
    {
        Silos = silos;
        Client = new ClusterClient(silos.Client);
    }

    public InProcessTestCluster Silos { get; }

    public ClusterClient Client { get; }

    /// <summary>The silo that is currently driving a task.</summary>
    public InProcessSiloHandle? Driver =>
        Silos.Silos.FirstOrDefault(silo => silo.ServiceProvider.GetRequiredService<LearningServices>().Driven > 0);

    public static async Task<LearningCluster> StartAsync(
        short silos, Action<ISiloBuilder>? configure = null, bool losesASilo = false, Action<IClientBuilder>? configureClient = null)
    {
        var builder = new InProcessTestClusterBuilder(silos);
        builder.ConfigureSilo((_, silo) =>
        {
            silo.WithSmallCaches().AddMemoryGrainStorage("Default");
            silo.AddClusterLearning(options => (options.BlockBytes, options.SplitBytes) = (32 << 10, 0));
            silo.AddOnnxModels();
            configure?.Invoke(silo);
        });
        builder.ConfigureClient(client => configureClient?.Invoke(client));
        if (losesASilo)
        {
            // A call to a killed silo ends only by timeout. Other tests keep the default, or a stall would fail calls with no retry.
            builder.ConfigureClient(client =>
                client.Services.Configure<ClientMessagingOptions>(messaging => messaging.ResponseTimeout = TimeSpan.FromSeconds(5)));
        }

        var cluster = builder.Build();
        await cluster.DeployAsync();
        return new LearningCluster(cluster);
    }

    /// <summary>The path of a file in tests/data/learning.</summary>
    public static string File(string name) => Path.Combine(Repository.Root, "tests", "data", "learning", name);

    /// <summary>The score of a model that scikit-learn trained on four fifths of a table.</summary>
    public static double ScoreOf(string table, string model)
    {
        var result = Golden.Value.RootElement.GetProperty("datasets").GetProperty(table).GetProperty("models").GetProperty(model);
        return result.TryGetProperty("accuracy", out var accuracy) ? accuracy.GetDouble() : result.GetProperty("r2").GetDouble();
    }

    public ValueTask DisposeAsync() => Silos.DisposeAsync();
}

/// <summary>Reports progress synchronously, on the caller's thread.</summary>
internal sealed class SynchronousProgress(Action<TrainingProgress> report) : IProgress<TrainingProgress>
{
    public void Report(TrainingProgress value) => report(value);
}

/// <summary>Two silos that several tests share.</summary>
public sealed class SharedLearningCluster : IAsyncLifetime
{
    internal LearningCluster Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Cluster = await LearningCluster.StartAsync(2);

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();
}
