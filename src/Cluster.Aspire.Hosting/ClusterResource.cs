using Cluster.AspireHosting;

namespace Aspire.Hosting.ApplicationModel;

/// <summary>
/// An Aspire resource that represents a cluster. It is healthy when its silos are healthy. Its environment variables, references and
/// <c>WaitFor</c> calls apply to every silo.
/// </summary>
public sealed class ClusterResource : Resource, IResourceWithConnectionString, IResourceWithEnvironment, IResourceWithWaitSupport
{
    private const string NoStorage = "A published cluster gets its servers last. Call WithRedis and WithPostgres to have them earlier.";

    internal ClusterResource(string name, string clusterId)
        : base(name) => ClusterId = clusterId;

    /// <summary>Gets the connection string of the membership store, which clients use to find the silos.</summary>
    public ReferenceExpression ConnectionStringExpression => Checked(Membership).ConnectionString;

    internal string ClusterId { get; }

    /// <summary>The value of <c>Cluster:Secret</c> on this machine. Null in a published cluster, which has TLS.</summary>
    internal string? Secret { get; set; }

    /// <summary>The store of membership and reminders.</summary>
    internal Store? Membership { get; set; }

    /// <summary>The store of grain states.</summary>
    internal Store? GrainStorage { get; set; }

    internal List<IResource> Silos { get; } = [];

    /// <summary>The resources that stop before the silos do.</summary>
    internal List<IResource> Clients { get; } = [];

    internal List<IResource> Dashboards { get; } = [];

    /// <summary>The libraries whose grains and sagas the silos load.</summary>
    internal List<IProjectMetadata> Grains { get; } = [];

    /// <summary>The variables of a client. It finds the connection string under <paramref name="connectionName"/>.</summary>
    internal void AddClientVariables(EnvironmentCallbackContext context, string? connectionName = null)
    {
        context.EnvironmentVariables["Orleans__ClusterId"] = ClusterId;
        context.EnvironmentVariables["Orleans__ServiceId"] = "cluster-platform";
        if (Secret is not null)
            context.EnvironmentVariables["Cluster__Secret"] = Secret;

        var membership = Checked(Membership);
        (membership with { Name = connectionName ?? membership.Name }).AddVariables(context, "Clustering");
    }

    internal async Task AddSiloVariablesAsync(EnvironmentCallbackContext context)
    {
        AddClientVariables(context);
        Checked(Membership).AddVariables(context, "Reminders");
        Checked(GrainStorage).AddVariables(context, "GrainStorage__Default");
        foreach (var annotation in Annotations.OfType<EnvironmentCallbackAnnotation>())
            await annotation.Callback(context);
    }

    private static Store Checked(Store? store) => store ?? throw new DistributedApplicationException(NoStorage);
}
