using Cluster;
using Cluster.AspireClient;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Microsoft.Extensions.Hosting;

/// <summary>Extension methods that connect a service of an Aspire application to a cluster.</summary>
public static class ClusterClientBuilderExtensions
{
    /// <summary>
    /// Registers <see cref="Cluster.ClusterClient"/> as a singleton, with a health check, tracing and metrics. The host connects on
    /// startup. Timeouts are read from the <c>Cluster:Client</c> section.
    /// </summary>
    /// <param name="builder">The host builder.</param>
    /// <param name="connectionName">The cluster's name in the AppHost, which is also the name of its connection string.</param>
    /// <param name="configureSettings">Changes the settings after they are read from configuration.</param>
    /// <exception cref="ClusterException">No cluster with this name is configured.</exception>
    public static void AddClusterClient(
        this IHostApplicationBuilder builder, string connectionName, Action<ClusterClientSettings>? configureSettings = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(connectionName);

        // Aspire replaces hyphens for deployment targets that refuse them.
        var alias = connectionName.Replace('-', '_');
        var name = Array.Find([connectionName, alias], key => builder.Configuration.GetConnectionString(key) is not null) ?? connectionName;
        string[] needed = [$"ConnectionStrings:{name}", "Orleans:ClusterId", "Orleans:Clustering:ProviderType"];
        if (Array.FindAll(needed, key => string.IsNullOrEmpty(builder.Configuration[key])) is [_, ..] missing)
        {
            throw new ClusterException(
                $"The cluster '{connectionName}' is not configured. In the AppHost, give this project WithReference(cluster), where "
                + $"cluster is AddCluster(\"{connectionName}\"). Without an AppHost, set {string.Join(", ", missing)}.");
        }

        var settings = builder.Configuration.GetSection("Aspire:Cluster").Get<ClusterClientSettings>() ?? new();
        configureSettings?.Invoke(settings);
        builder.Configuration["Orleans:Clustering:ServiceKey"] = name;
        builder.Services.AddCluster(builder.Configuration);
        if (!settings.DisableHealthChecks)
            builder.Services.AddHealthChecks().AddCheck<ClusterHealthCheck>("cluster");

        if (!settings.DisableTracing)
            builder.Services.AddOpenTelemetry().WithTracing(tracing => tracing.AddSource("Cluster.*"));

        if (!settings.DisableMetrics)
            builder.Services.AddOpenTelemetry().WithMetrics(metrics => metrics.AddMeter("Cluster.*"));
    }
}
