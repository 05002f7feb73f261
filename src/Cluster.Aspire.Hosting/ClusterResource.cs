using Cluster.AspireHosting;

namespace Aspire.Hosting.ApplicationModel;

/// <summary>
/// An Aspire resource that represents a cluster. It is healthy when its silos are healthy. Its environment variables, references and
/// <c>WaitFor</c> calls apply to every silo.
/// </summary>
public sealed class ClusterResource : Resource, IResourceWithConnectionString, IResourceWithEnvironment, IResourceWithWaitSupport
{
    private const string NoStorage = "A published cluster cannot use SQLite. Call WithRedis and WithPostgres.";

    internal ClusterResource(string name, string clusterId)
        : base(name) => ClusterId = clusterId;

    /// <summary>Gets the connection string of the membership store, which clients use to find the silos.</summary>
    public ReferenceExpression ConnectionStringExpression => Checked(Membership).ConnectionString;

    internal string ClusterId { get; }

    /// <summary>The store of membership and reminders.</summary>
    internal Store? Membership { get; set; }

    /// <summary>The store of grain states.</summary>
    internal Store? Grains { get; set; }

    internal List<IResource> Silos { get; } = [];

    /// <summary>The resources that stop before the silos do.</summary>
    internal List<IResource> Clients { get; } = [];

    /// <summary>The assemblies whose grains and sagas the silos load.</summary>
    internal List<string> Assemblies { get; } = [];

    /// <summary>The variables of a client. It finds the connection string under <paramref name="connectionName"/>.</summary>
    internal void AddClientVariables(Dictionary<string, object> variables, string? connectionName = null)
    {
        variables["Orleans__ClusterId"] = ClusterId;
        variables["Orleans__ServiceId"] = "cluster-platform";
        var membership = Checked(Membership);
        (membership with { Name = connectionName ?? membership.Name }).AddVariables(variables, "Clustering");
    }

    internal async Task AddSiloVariablesAsync(EnvironmentCallbackContext context)
    {
        AddClientVariables(context.EnvironmentVariables);
        Checked(Membership).AddVariables(context.EnvironmentVariables, "Reminders");
        Checked(Grains).AddVariables(context.EnvironmentVariables, "GrainStorage__Default");
        foreach (var annotation in Annotations.OfType<EnvironmentCallbackAnnotation>())
            await annotation.Callback(context);
    }

    private static Store Checked(Store? store) => store ?? throw new DistributedApplicationException(NoStorage);
}
