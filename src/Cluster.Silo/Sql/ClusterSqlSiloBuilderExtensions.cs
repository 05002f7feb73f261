using Cluster;
using Cluster.Silo;
using Cluster.Silo.Compute;
using Cluster.Silo.Sql;
using Cluster.Silo.Sql.Parts;
using Cluster.Silo.Sql.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Orleans.Hosting;

/// <summary>Lets a silo answer SQL queries.</summary>
public static class ClusterSqlSiloBuilderExtensions
{
    /// <summary>
    /// Adds SQL queries, configured by the section <c>Cluster:Sql</c>. <c>AddCluster</c> does it already; call it to change options in code.
    /// By default nothing is started before the first query.
    /// </summary>
    public static ISiloBuilder AddClusterSql(this ISiloBuilder builder, Action<ClusterSqlOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        if (configure is not null)
        {
            services.Configure(configure);
        }

        if (services.Any(service => service.ServiceType == typeof(QueryWorkers)))
        {
            return builder;
        }

        services.AddOptions<ClusterSqlOptions>().Bind(builder.Configuration.GetSection(ClusterSqlOptions.SectionName)).ValidateAnnotationsOnStart();
        services.TryAddSingleton(TimeProvider.System);
        builder.AddClusterFiles();
        services.AddSingleton<QueryWorkers>();
        services.AddHostedService<FirstWorker>();
        services.AddSingleton<SiloCalls<ISqlPartHost>>();
        services.AddSingleton<RowsFetcher>();
        services.AddSingleton<QueryRunner>();
        return builder.AddGrainService<SqlPartHost>();
    }
}
