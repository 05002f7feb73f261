using System.Reflection;
using Cluster.Referees;
using Orleans.Hosting;
using Orleans.TestingHost;

[assembly: AssemblyFixture(typeof(RefereedCluster))]

namespace Cluster.Referees;

/// <summary>Two silos in this process with pipelines, SQL, training and model serving. All tests of the project share them.</summary>
public sealed class RefereedCluster : IAsyncLifetime
{
    private readonly string _jobs = Directory.CreateTempSubdirectory("cluster-jobs-").FullName;
    private InProcessTestCluster? _silos;

    /// <summary>The client. The getter skips the test if Python is missing.</summary>
    public ClusterClient Client
    {
        get
        {
            Python.SkipIfMissing();
            return field;
        }

        private set;
    } = null!;

    /// <summary>The folder of the store <c>main</c>.</summary>
    public string StoreFolder { get; } = Directory.CreateTempSubdirectory("cluster-store-").FullName;

    public async ValueTask InitializeAsync()
    {
        if (!Python.IsInstalled)
            return;

        var tests = typeof(RefereedCluster).Assembly;
        File.Copy(tests.Location, Path.Combine(_jobs, Path.GetFileName(tests.Location)));
        var worker = tests.GetCustomAttributes<AssemblyMetadataAttribute>().Single(entry => entry.Key == "QueryWorker").Value!;
        var builder = new InProcessTestClusterBuilder(2);
        builder.ConfigureSilo((_, silo) =>
        {
            silo.AddMemoryGrainStorage("Default");
            silo.AddClusterStore("main", store => store.Url = StoreFolder);
            silo.AddClusterData(options => options.JobAssemblies = _jobs);
            silo.AddClusterSql(options => (options.Worker, options.SplitBytes) = (Path.GetFullPath(worker), 16 << 20));
            silo.AddClusterLearning();
            silo.AddOnnxModels().AddMedia();
        });
        _silos = builder.Build();
        await _silos.DeployAsync();
        Client = new ClusterClient(_silos.Client);
    }

    public async ValueTask DisposeAsync()
    {
        if (_silos is not null)
            await _silos.DisposeAsync();

        Directory.Delete(_jobs, recursive: true);
        Directory.Delete(StoreFolder, recursive: true);
    }
}
