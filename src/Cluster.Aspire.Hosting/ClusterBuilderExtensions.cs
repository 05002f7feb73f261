using Cluster.AspireHosting;
using Cluster.LocalHosting.Processes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Aspire.Hosting;

/// <summary>Adds a cluster to an AppHost.</summary>
public static class ClusterBuilderExtensions
{
    private const string DataFolderKey = "Cluster:DataFolder";

    /// <summary>
    /// Adds a cluster over SQLite; <c>WithSilos</c> gives it silos. Its data outlives the AppHost, in the folder that the configuration key
    /// <c>Cluster:DataFolder</c> names, or in <c>.cluster</c> beside the AppHost's project. An AppHost can have one cluster.
    /// </summary>
    /// <exception cref="DistributedApplicationException">There is a cluster already, or another AppHost uses the folder.</exception>
    public static IResourceBuilder<ClusterResource> AddCluster(this IDistributedApplicationBuilder builder, [ResourceName] string name)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (builder.Resources.OfType<ClusterResource>().FirstOrDefault() is { } other)
        {
            throw new DistributedApplicationException($"An AppHost can have one cluster, and this one has '{other.Name}' already.");
        }

        // A new id in each run, so that silos need not wait for the dead ones of the last run. Stored data belongs to the service id.
        var isRun = builder.ExecutionContext.IsRunMode;
        var resource = new ClusterResource(name, isRun ? $"cluster-{Guid.NewGuid():N}" : name);
        var cluster = builder.AddResource(resource)
            .WithInitialState(
                new CustomResourceSnapshot { ResourceType = "Cluster", State = KnownResourceStates.Running, Properties = [] });
        if (ClusterApplication.OptionsOf(builder) is { } options)
        {
            cluster.AddStorageAsync(options).GetAwaiter().GetResult();
        }
        else if (isRun)
        {
            resource.Membership = resource.Grains = Store.InFolder($"{name}-sqlite", OpenFolder(builder));
        }

        if (isRun)
        {
            builder.Services.AddHealthChecks().Add(new HealthCheckRegistration(
                $"{name}_check", services => ActivatorUtilities.CreateInstance<SilosHealthCheck>(services), null, null));
            cluster.WithHealthCheck($"{name}_check");
        }

        builder.Eventing.Subscribe<BeforeStartEvent>((_, _) =>
        {
            resource.PassWaitsToSilos();
            return Task.CompletedTask;
        });
        return cluster;
    }

    /// <summary>Runs the silo that comes with the package. It has SQL and serves ONNX models, and cannot be published.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="count">How many silos start, from 1 to 32. Their resources are <c>silo-1</c>, <c>silo-2</c> and so on.</param>
    public static IResourceBuilder<ClusterResource> WithSilos(this IResourceBuilder<ClusterResource> cluster, int count)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return cluster.AddSilos(count, name => cluster.ApplicationBuilder.AddStockProgram(name, "Cluster.Node"));
    }

    /// <summary>Runs a silo of your own: a program that calls <c>builder.UseOrleans(silo =&gt; silo.AddCluster())</c>.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="count">How many silos start, from 1 to 32. Their resources are <c>silo-1</c>, <c>silo-2</c> and so on.</param>
    /// <param name="healthPath">The path of its health checks. Without one, a silo counts as healthy once it listens for clients.</param>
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

    /// <summary>Has the silos on this machine load the grains, sagas and outbox handlers of a class library.</summary>
    /// <exception cref="DistributedApplicationException">The application is being published.</exception>
    public static IResourceBuilder<ClusterResource> WithGrains<TProject>(this IResourceBuilder<ClusterResource> cluster)
        where TProject : IProjectMetadata, new()
    {
        ArgumentNullException.ThrowIfNull(cluster);
        if (cluster.ApplicationBuilder.ExecutionContext.IsPublishMode)
        {
            throw new DistributedApplicationException(
                $"WithGrains<{typeof(TProject).Name}> cannot be published. Reference the library from the project of your silo instead.");
        }

        cluster.Resource.Assemblies.Add(cluster.ApplicationBuilder.AssemblyOf(new TProject()));
        return cluster;
    }

    /// <summary>Keeps membership and reminders in Redis. Silos wait for it.</summary>
    public static IResourceBuilder<ClusterResource> WithRedis(
        this IResourceBuilder<ClusterResource> cluster, IResourceBuilder<IResourceWithConnectionString> redis)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentNullException.ThrowIfNull(redis);
        cluster.Resource.Membership = cluster.Use(redis, "Redis");
        return cluster;
    }

    /// <summary>Keeps grain states in a PostgreSQL database, where the silos create their tables. Silos wait for it.</summary>
    public static IResourceBuilder<ClusterResource> WithPostgres(
        this IResourceBuilder<ClusterResource> cluster, IResourceBuilder<IResourceWithConnectionString> database)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentNullException.ThrowIfNull(database);
        cluster.Resource.Grains = cluster.Use(database, "PostgresDatabase");
        return cluster;
    }

    /// <summary>Runs the dashboard that comes with the package, with its HTTP API. It cannot be published.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="port">Its port; a free one by default.</param>
    /// <param name="name">The name of its resource.</param>
    public static IResourceBuilder<ClusterResource> WithDashboard(
        this IResourceBuilder<ClusterResource> cluster, int? port = null, [ResourceName] string name = "dashboard")
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return cluster.Serve(cluster.ApplicationBuilder.AddStockProgram(name, "Cluster.Dashboard", port));
    }

    /// <summary>Runs the dashboard from its project, as the resource <c>dashboard</c>.</summary>
    public static IResourceBuilder<ClusterResource> WithDashboardProject<TProject>(
        this IResourceBuilder<ClusterResource> cluster, int? port)
        where TProject : IProjectMetadata, new()
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return cluster.Serve(cluster.ApplicationBuilder.AddServingProject<TProject>("dashboard", port).WithHttpHealthCheck("/health"));
    }

    /// <summary>
    /// Makes a resource a client of the cluster: it gets the connection string under the cluster's name, and the section <c>Orleans</c>.
    /// When the AppHost stops, the resource stops before the silos.
    /// </summary>
    public static IResourceBuilder<T> WithReference<T>(this IResourceBuilder<T> client, IResourceBuilder<ClusterResource> cluster)
        where T : IResourceWithEnvironment
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(cluster);
        if (client.Resource is ProjectResource project && ClusterApplication.OptionsOf(client.ApplicationBuilder) is not null)
        {
            client.ApplicationBuilder.CreateResourceBuilder(project).RunLocally();
        }

        cluster.Resource.Clients.Add(client.Resource);
        return client
            .WithReferenceRelationship(cluster.Resource)
            .WithEnvironment(context => cluster.Resource.AddClientVariables(context.EnvironmentVariables, cluster.Resource.Name));
    }

    private static IResourceBuilder<ClusterResource> Serve<T>(this IResourceBuilder<ClusterResource> cluster, IResourceBuilder<T> dashboard)
        where T : IResourceWithEnvironment, IResourceWithArgs, IResourceWithEndpoints, IResourceWithWaitSupport
    {
        var builder = cluster.ApplicationBuilder;
        cluster.Resource.Clients.Add(dashboard.Resource);
        dashboard
            .WithEnvironment(context => cluster.Resource.AddClientVariables(context.EnvironmentVariables))
            .WithParentRelationship(cluster.Resource)
            .WithExternalHttpEndpoints()
            .RunLocally();
        if (builder.ExecutionContext.IsPublishMode)
        {
            dashboard.WaitFor(cluster);
            return cluster;
        }

        // It starts beside the silos, and is healthy once it has reached one.
        builder.Eventing.Subscribe<BeforeStartEvent>((_, _) =>
        {
            cluster.Resource.Annotations.OfType<WaitAnnotation>().ToList().ForEach(dashboard.Resource.Annotations.Add);
            return Task.CompletedTask;
        });

        // With "--silos 3..6" the dashboard starts and stops silos as the load asks.
        if (ClusterApplication.OptionsOf(builder) is not null && builder.Configuration["scaling"] is { Length: > 0 } range)
        {
            dashboard.WithEnvironment("Cluster__Dashboard__Scaling", range);
        }

        // The address of Aspire's dashboard has the token that signs in, so no other process gets it.
        dashboard.WithEnvironment(context =>
        {
            if (context.ExecutionContext.Services.GetRequiredService<LocalApplication>().AspireDashboardUrl is { } aspire)
            {
                context.EnvironmentVariables["CLUSTER_ASPIRE_DASHBOARD"] = aspire;
            }
        });
        return cluster;
    }

    private static string OpenFolder(IDistributedApplicationBuilder builder)
    {
        try
        {
            var folder = Path.GetFullPath(builder.Configuration[DataFolderKey] ?? ".cluster", builder.AppHostDirectory);
            var isNew = !Directory.Exists(folder);
            LocalRun.Open(builder, folder);
            if (isNew)
            {
                File.WriteAllText(Path.Combine(folder, ".gitignore"), "*\n");
            }

            return folder;
        }
        catch (CannotStartException e)
        {
            throw new DistributedApplicationException(
                e.Message.Replace("--data DIR", $"--{DataFolderKey} DIR", StringComparison.Ordinal), e);
        }
    }
}
