using Cluster.AspireHosting;
using Cluster.LocalHosting.Processes;
using Cluster.Shared;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Aspire.Hosting;

/// <summary>Extension methods that add a cluster to an AppHost.</summary>
public static class ClusterBuilderExtensions
{
    private const string DataFolderKey = "Cluster:DataFolder";

    /// <summary>
    /// Adds a cluster that stores its data in SQLite. Call <c>WithSilos</c> to add silos. The data persists across runs, in the folder
    /// named by the <c>Cluster:DataFolder</c> configuration key, or else in <c>.cluster</c> next to the AppHost project. An AppHost can
    /// have only one cluster. A published cluster runs in containers instead, with Redis, PostgreSQL, an object store and TLS.
    /// </summary>
    /// <exception cref="DistributedApplicationException">
    /// The AppHost already has a cluster, or another AppHost is using the folder.
    /// </exception>
    public static IResourceBuilder<ClusterResource> AddCluster(this IDistributedApplicationBuilder builder, [ResourceName] string name)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (builder.Resources.OfType<ClusterResource>().FirstOrDefault() is { } other)
            throw new DistributedApplicationException($"An AppHost can have one cluster, and this one has '{other.Name}' already.");

        // A new id in each run, so that silos need not wait for the dead ones of the last run. Stored data belongs to the service id.
        var isRun = builder.ExecutionContext.IsRunMode;
        var resource = new ClusterResource(name, isRun ? $"cluster-{Guid.NewGuid():N}" : name);
        var cluster = builder.AddResource(resource)
            .WithInitialState(
                new CustomResourceSnapshot { ResourceType = "Cluster", State = KnownResourceStates.Running, Properties = [] });
        if (ClusterApplication.OptionsOf(builder) is { } options)
            cluster.AddStorageAsync(options).GetAwaiter().GetResult();
        else if (isRun)
            resource.Membership = resource.GrainStorage = Store.InFolder($"{name}-sqlite", OpenFolder(builder));

        if (isRun)
        {
            resource.Secret = LocalRun.Of(builder)!.Secret ?? "Off";
            builder.Services.AddHealthChecks().Add(new HealthCheckRegistration(
                $"{name}_check", services => ActivatorUtilities.CreateInstance<SilosHealthCheck>(services), null, null));
            cluster.WithHealthCheck($"{name}_check");
        }

        builder.Eventing.Subscribe<BeforeStartEvent>(async (start, cancellationToken) =>
        {
            if (resource.Silos.Count == 0)
                throw new DistributedApplicationException($"The cluster '{name}' has no silos. Call WithSilos(3) on it.");

            var logger = start.Services.GetRequiredService<ILogger<PublishedCluster>>();
            if (!isRun)
                await new PublishedCluster(cluster, logger, cancellationToken).CompleteAsync();

            resource.PassWaitsToSilos();
        });
        return cluster;
    }

    /// <summary>Adds instances of the silo included in the package. This silo supports SQL and ONNX models.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="count">The number of silos, from 1 to 32. The resources are named <c>silo-1</c>, <c>silo-2</c> and so on.</param>
    public static IResourceBuilder<ClusterResource> WithSilos(this IResourceBuilder<ClusterResource> cluster, int count)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var builder = cluster.ApplicationBuilder;
        return builder.ExecutionContext.IsPublishMode
            ? cluster.AddSilos(count, name => builder.AddStatefulContainer(name).WithOtlpExporter())
            : cluster.AddSilos(count, name => builder.AddStockProgram(name, "Cluster.Node"));
    }

    /// <summary>Adds instances of your own silo project, which must call <c>builder.UseOrleans(silo =&gt; silo.AddCluster())</c>.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="count">The number of silos, from 1 to 32. The resources are named <c>silo-1</c>, <c>silo-2</c> and so on.</param>
    /// <param name="healthPath">
    /// The path of the silo's health endpoint. If null, a silo is considered healthy once it listens for clients.
    /// </param>
    public static IResourceBuilder<ClusterResource> WithSilos<TProject>(
        this IResourceBuilder<ClusterResource> cluster, int count, string? healthPath = null)
        where TProject : IProjectMetadata, new()
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return cluster.AddSilos(count, name =>
        {
            var silo = cluster.ApplicationBuilder.AddServingProject<TProject>(name);
            return healthPath is null ? silo : silo.WithHttpHealthCheck(healthPath);
        });
    }

    /// <summary>Loads the grains, sagas and outbox handlers of a class library into the silos.</summary>
    public static IResourceBuilder<ClusterResource> WithGrains<TProject>(this IResourceBuilder<ClusterResource> cluster)
        where TProject : IProjectMetadata, new()
    {
        ArgumentNullException.ThrowIfNull(cluster);
        cluster.Resource.Grains.Add(new TProject());
        return cluster;
    }

    /// <summary>Stores membership and reminders in Redis. The silos wait for Redis before they start.</summary>
    public static IResourceBuilder<ClusterResource> WithRedis(
        this IResourceBuilder<ClusterResource> cluster, IResourceBuilder<IResourceWithConnectionString> redis)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentNullException.ThrowIfNull(redis);
        cluster.Resource.Membership = cluster.Use(redis, "Redis");
        return cluster;
    }

    /// <summary>Stores grain state in a PostgreSQL database. The silos wait for the database and create their tables in it.</summary>
    public static IResourceBuilder<ClusterResource> WithPostgres(
        this IResourceBuilder<ClusterResource> cluster, IResourceBuilder<IResourceWithConnectionString> database)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentNullException.ThrowIfNull(database);
        cluster.Resource.GrainStorage = cluster.Use(database, "PostgresDatabase");
        return cluster;
    }

    /// <summary>Adds the dashboard included in the package, with its HTTP API. When published, it requires a generated token.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="port">The dashboard's port. By default, the same free port in each run.</param>
    /// <param name="name">The resource name.</param>
    public static IResourceBuilder<ClusterResource> WithDashboard(
        this IResourceBuilder<ClusterResource> cluster, int? port = null, [ResourceName] string name = "dashboard")
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var builder = cluster.ApplicationBuilder;
        return builder.ExecutionContext.IsPublishMode
            ? cluster.Serve(builder.AddContainer(name, "cluster-dashboard").WithHttpEndpoint(port, targetPort: 8080).WithOtlpExporter())
            : cluster.Serve(builder.AddStockProgram(name, "Cluster.Dashboard", port ?? builder.DashboardPort()));
    }

    /// <summary>Adds the dashboard from its project, as a resource named <c>dashboard</c>.</summary>
    public static IResourceBuilder<ClusterResource> WithDashboardProject<TProject>(
        this IResourceBuilder<ClusterResource> cluster, int? port)
        where TProject : IProjectMetadata, new()
    {
        ArgumentNullException.ThrowIfNull(cluster);
        port ??= cluster.ApplicationBuilder.DashboardPort();
        return cluster.Serve(cluster.ApplicationBuilder.AddServingProject<TProject>("dashboard", port).WithHttpHealthCheck("/health"));
    }

    /// <summary>
    /// Makes a resource a client of the cluster. The resource receives the <c>Orleans</c> section and a connection string named after the
    /// cluster. When the AppHost shuts down, the resource stops before the silos.
    /// </summary>
    public static IResourceBuilder<T> WithReference<T>(this IResourceBuilder<T> client, IResourceBuilder<ClusterResource> cluster)
        where T : IResourceWithEnvironment
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(cluster);
        if (client.Resource is ProjectResource project && ClusterApplication.OptionsOf(client.ApplicationBuilder) is not null)
            client.ApplicationBuilder.CreateResourceBuilder(project).RunLocally();

        cluster.Resource.Clients.Add(client.Resource);
        return client
            .WithReferenceRelationship(cluster.Resource)
            .WithEnvironment(context => cluster.Resource.AddClientVariables(context, cluster.Resource.Name));
    }

    private static IResourceBuilder<ClusterResource> Serve<T>(this IResourceBuilder<ClusterResource> cluster, IResourceBuilder<T> dashboard)
        where T : IResourceWithEnvironment, IResourceWithArgs, IResourceWithEndpoints, IResourceWithWaitSupport
    {
        var builder = cluster.ApplicationBuilder;
        cluster.Resource.Clients.Add(dashboard.Resource);
        cluster.Resource.Dashboards.Add(dashboard.Resource);
        dashboard
            .WithEnvironment(context => cluster.Resource.AddClientVariables(context))
            .WithParentRelationship(cluster.Resource)
            .WithExternalHttpEndpoints()
            .RunLocally();
        if (builder.ExecutionContext.IsPublishMode)
        {
            dashboard.WaitFor(cluster);
            return cluster;
        }

        // The dashboard starts together with the silos, and is healthy once it has reached one.
        builder.Eventing.Subscribe<BeforeStartEvent>((_, _) =>
        {
            cluster.Resource.Annotations.OfType<WaitAnnotation>().ToList().ForEach(dashboard.Resource.Annotations.Add);
            return Task.CompletedTask;
        });

        // The link in Aspire's dashboard signs in.
        dashboard.WithUrlForEndpoint(
            "http", url => (url.DisplayText, url.Url) = (url.Url, LocalRun.Of(builder)!.Control!.SignInLink(url.Url)));

        // With "--silos 3..6", the dashboard scales the silos with the load.
        if (ClusterApplication.OptionsOf(builder) is not null && builder.Configuration["scaling"] is { Length: > 0 } range)
            dashboard.WithEnvironment("Cluster__Dashboard__Scaling", range);

        if (ClusterApplication.OptionsOf(builder) is not null && builder.Configuration["sql-port"] is { Length: > 0 } sqlPort)
            dashboard.WithEnvironment("Cluster__Dashboard__Postgres__Port", sqlPort);

        // The URL of Aspire's dashboard contains its sign-in token, so no other process gets it.
        dashboard.WithEnvironment(context =>
        {
            if (context.ExecutionContext.Services.GetRequiredService<LocalApplication>().AspireDashboardUrl is { } aspire)
                context.EnvironmentVariables["CLUSTER_ASPIRE_DASHBOARD"] = aspire;
        });
        return cluster;
    }

    private static string OpenFolder(IDistributedApplicationBuilder builder)
    {
        try
        {
            var folder = Path.GetFullPath(builder.Configuration[DataFolderKey] ?? DefaultFolder.Name, builder.AppHostDirectory);
            var isNew = !Directory.Exists(folder);
            LocalRun.Open(builder, folder);
            if (isNew)
                File.WriteAllText(Path.Combine(folder, ".gitignore"), "*\n");

            return folder;
        }
        catch (CannotStartException e)
        {
            throw new DistributedApplicationException(
                e.Message.Replace("--data DIR", $"--{DataFolderKey} DIR", StringComparison.Ordinal), e);
        }
    }
}
