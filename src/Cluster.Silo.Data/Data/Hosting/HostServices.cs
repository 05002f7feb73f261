using Cluster.Learning.Serving;
using Cluster.Silo.Compute;
using Cluster.Silo.Data.Blocks;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Data.Pipelines;
using Cluster.Silo.Data.Uploads;
using Cluster.Silo.Files;
using Cluster.Silo.Stores;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Data.Hosting;

/// <summary>The services that a silo's tasks share.</summary>
internal sealed class HostServices(
    WorkerSet workers,
    BlockStore blocks,
    KeyTablePool tables,
    MemoryWatch memory,
    SiloCalls<IPartitionHost> hosts,
    DataTelemetry telemetry,
    FileGuard files,
    FileStores stores,
    PipelineTables pipelineTables,
    SiloUploads uploads,
    IOptions<ClusterDataOptions> options,
    TimeProvider time,
    ILogger<PartitionHost> logger,
    ModelLoader? models = null)
{
    /// <summary>Null on a silo without machine learning.</summary>
    public ModelLoader? Models { get; } = models;

    public WorkerSet Workers { get; } = workers;

    public BlockStore Blocks { get; } = blocks;

    public KeyTablePool Tables { get; } = tables;

    public MemoryWatch Memory { get; } = memory;

    public SiloCalls<IPartitionHost> Hosts { get; } = hosts;

    public DataTelemetry Telemetry { get; } = telemetry;

    public FileGuard Files { get; } = files;

    public FileStores Stores { get; } = stores;

    public PipelineTables PipelineTables { get; } = pipelineTables;

    public SiloUploads Uploads { get; } = uploads;

    public ClusterDataOptions Options { get; } = options.Value;

    public TimeProvider Time { get; } = time;

    public ILogger Logger { get; } = logger;
}
