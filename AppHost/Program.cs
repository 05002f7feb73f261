using Microsoft.Extensions.Configuration;

// Aspire's builder, with the options that --help lists. They also choose the storage: SQLite, or Redis and PostgreSQL.
var builder = ClusterApplication.CreateBuilder(args);
var options = builder.Configuration;

var cluster = builder.AddCluster("cluster")
    .WithSilos<Projects.Cluster_Node>(options.GetValue("silos", 3), healthPath: "/health")
    .WithDashboardProject<Projects.Cluster_Dashboard>(options.GetValue<int?>("port"));

if (builder.ExecutionContext.IsRunMode)
{
    cluster.WithGrains<Projects.Trips>();
    if (options.GetValue("drills", false))
        cluster.WithEnvironment("Cluster__Registers__AllowDrills", "true");

    if (!options.GetValue("no-tour", false))
    {
        var dashboard = builder.CreateResourceBuilder<ProjectResource>("dashboard");
#pragma warning disable CS0618 // AddDotnetProject would build and evaluate the project at each start (decision 31).
        builder.AddProject<Projects.Tour>("tour").WithReference(cluster).WaitFor(cluster).WaitFor(dashboard);
#pragma warning restore CS0618
    }
}

builder.Build().Run();
