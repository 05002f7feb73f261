using Cluster.Silo.Data.Uploads;
using Cluster.Silo.Sql;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Streams.Driving;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Streams.Sql;
using Cluster.Silo.Streams.Sql.Rows;
using Cluster.Silo.Streams.Sql.Sinks;
using Cluster.Silo.Streams.Sql.Sources;
using Cluster.Silo.Streams.Sql.Statements;
using Cluster.Streams.Pipelines;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Silo.Streams;

/// <summary>Lets a silo take part in streams.</summary>
internal static class StreamsSiloBuilderExtensions
{
    public static ISiloBuilder AddStreams(this ISiloBuilder builder)
    {
        builder.Services.AddSingleton<SiloCalls<IStreamHost>>();
        builder.Services.AddSingleton<StreamServices>();
        builder.Services.AddSingleton<HostedStreams>();
        builder.Services.AddSingleton<StreamCodeCalls>();
        builder.Services.AddSingleton<HostedDrivers>();
        builder.Services.AddSingleton<StreamFinder>();
        builder.Services.AddSingleton<SourceCleanup>();
        builder.Services.AddSingleton<ScriptWorkers>();
        builder.Services.AddSingleton<SqlPipelines>();
        builder.Services.AddSingleton<ISqlMerger>(provider => provider.GetRequiredService<SqlPipelines>());
        builder.Services.AddSingleton<StoredJoins>();
        builder.Services.AddSingleton<RowPipelines>();
        builder.Services.AddSingleton<IStepRunners>(provider => provider.GetRequiredService<RowPipelines>());
        builder.Services.AddSingleton<KeyedTables>();
        builder.Services.AddSingleton<RowMarker>();
        builder.Services.AddSingleton<DeletionCosts>();
        builder.Services.AddSingleton<DatabaseColumns>();
        builder.Services.AddSingleton<StreamPreparation>();
        builder.Services.AddSingleton<MirrorPreparation>();
        builder.Services.AddSingleton<MirrorStatements>();
        builder.Services.AddSingleton<CopyWarnings>();
        builder.Services.AddSingleton<CopyOwners>();
        builder.Services.AddSingleton<Tables.ITableOwners>(provider => provider.GetRequiredService<CopyOwners>());
        builder.Services.AddSingleton<SourceColumns>();
        builder.Services.AddSingleton<SinkCheck>();
        builder.Services.AddSingleton<StreamCatalog>();
        builder.Services.AddSingleton<StreamCreation>();
        builder.Services.AddSingleton<TableRefresh>();
        builder.Services.AddSingleton<QueryRecheck>();
        builder.Services.AddSingleton<IStreamStatements, StreamStatements>();
        builder.Services.AddSingleton<TableOutputCheck>();
        builder.Services.AddSingleton<ViewReader>();
        builder.Services.AddSingleton<INamedTables>(provider => provider.GetRequiredService<ViewReader>());
        builder.Services.AddSingleton<IBuildUsers, StreamBuilds>();
        builder.Services.AddHostedService<StreamWatch>();
        builder.Services.AddTransient<RetainedLog>();
        builder.Services.AddLifecycleParticipant<StreamMetrics>();
        return builder.AddGrainService<StreamHost>();
    }
}
