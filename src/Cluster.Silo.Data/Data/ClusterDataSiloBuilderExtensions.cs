using Cluster;
using Cluster.Silo;
using Cluster.Silo.Compute;
using Cluster.Silo.Data;
using Cluster.Silo.Data.Blocks;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Jobs;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Data.Pipelines;
using Cluster.Silo.Data.Uploads;
using Cluster.Silo.Stores.Results;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Orleans.Hosting;

/// <summary>Extension methods that add data jobs to a silo.</summary>
public static class ClusterDataSiloBuilderExtensions
{
    /// <summary>
    /// Adds the grains and workers that run data jobs, configured from the <c>Cluster:Data</c> section. <c>AddCluster</c> already calls
    /// this method; call it yourself to set options in code.
    /// </summary>
    public static ISiloBuilder AddClusterData(this ISiloBuilder builder, Action<ClusterDataOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (!builder.BeginFeature<ClusterDataOptions, WorkerSet>(ClusterDataOptions.SectionName, configure))
            return builder;

        var services = builder.Services;
        services.AddMetrics();
        builder.AddClusterFiles();
        services.AddSingleton<WorkerSet>();
        services.AddSingleton(provider => new MemoryWatch(provider.GetRequiredService<ILocalSiloDetails>().Name, MemoryShares.Current));
        BlockStore.AddTo(services);
        services.AddSingleton<KeyTablePool>();
        services.AddSingleton<DataTelemetry>();
        services.AddSingleton<SiloCalls<IPartitionHost>>();
        services.AddSingleton<HostServices>();
        services.AddSingleton<HostedJobs>();
        services.AddSingleton<CodeWorkers>();
        services.AddSingleton<OutputGuard>();
        services.AddSingleton<JobPlanner>();
        services.AddSingleton<PipelineTables>();
        services.AddSingleton<BuildStore>();
        services.AddSingleton<SiloUploads>();
        services.AddSingleton<IBuildUsers, JobBuilds>();
        services.AddHostedService<BuildSweeper>();
        services.AddHostedService<JobWatch>();
        services.AddHostedService<MissingCultures>();
        return builder.AddGrainService<PartitionHost>();
    }
}
