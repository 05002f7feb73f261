using Cluster;
using Cluster.Silo;
using Cluster.Silo.Data.Blocks;
using Cluster.Silo.Sql;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Parts;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Sql.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Orleans.Hosting;

/// <summary>Extension methods that add SQL to a silo.</summary>
public static class ClusterSqlSiloBuilderExtensions
{
    /// <summary>
    /// Adds SQL queries, configured from the <c>Cluster:Sql</c> section. <c>AddCluster</c> already calls this method; call it yourself to
    /// set options in code. By default, no worker starts before the first query.
    /// </summary>
    public static ISiloBuilder AddClusterSql(this ISiloBuilder builder, Action<ClusterSqlOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (!builder.BeginFeature<ClusterSqlOptions, QueryWorkers>(ClusterSqlOptions.SectionName, configure))
            return builder;

        var services = builder.Services;
        builder.AddClusterFiles();
        BlockStore.AddTo(services);
        services.AddSingleton<QueryWorkers>();
        services.AddHostedService<FirstWorker>();
        services.AddSingleton<SiloCalls<ISqlPartHost>>();
        services.AddTransient<QueryBinder>();
        services.AddSingleton<Func<QueryBinder>>(provider => provider.GetRequiredService<QueryBinder>);
        services.AddSingleton<RowsFetcher>();
        services.AddSingleton<SplitChooser>();
        services.AddSingleton<QueryRunner>();
        services.AddSingleton<StreamPlanner>();
        services.AddSingleton<CatalogStatements>();
        services.AddSingleton<ExportSources>();
        services.AddSingleton<FileStatements>();
        services.AddSingleton<TableStatements>();
        services.AddSingleton<FileRewriter>();
        services.AddSingleton<SmallFiles>();
        services.AddSingleton<ChangeStatements>();
        services.AddSingleton<StatementRunner>();
        services.AddSingleton<TableListing>();
        services.AddSingleton<ViewColumns>();
        return builder.AddGrainService<SqlPartHost>();
    }
}
