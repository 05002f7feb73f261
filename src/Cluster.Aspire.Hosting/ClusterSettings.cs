namespace Cluster.AspireHosting;

/// <summary>The settings that external programs need to join the cluster, derived from a silo's environment.</summary>
internal static class ClusterSettings
{
    private static readonly string[] Shared =
    [
        "Orleans__", "ConnectionStrings__", "Cluster__Sagas__", "Cluster__Data__JobAssemblies", "Cluster__Files__MainFolder",
        "Cluster__Stores__", "Cluster__Secret", "CLUSTER_DATA",
    ];

    /// <summary>The variables that differ for each silo.</summary>
    private static readonly string[] Own = ["Orleans__Name", "Orleans__Endpoints__SiloPort", "Orleans__Endpoints__GatewayPort"];

    public static Task<Dictionary<string, string?>> OfAsync(
        IResource silo, DistributedApplicationExecutionContext execution, CancellationToken cancellationToken) =>
        VariablesOfAsync(silo, execution, IsShared, cancellationToken);

    /// <summary>Evaluates only the selected variables of a resource. Others may have no value until it starts.</summary>
    public static async Task<Dictionary<string, string?>> VariablesOfAsync(
        IResource resource, DistributedApplicationExecutionContext execution, Func<string, bool> isWanted, CancellationToken token)
    {
        var context = new EnvironmentCallbackContext(execution, resource, cancellationToken: token);
        foreach (var annotation in resource.Annotations.OfType<EnvironmentCallbackAnnotation>())
            await annotation.Callback(context);

        var variables = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (var (name, value) in context.EnvironmentVariables.Where(variable => isWanted(variable.Key)))
            variables[name] = value is IValueProvider provider ? await provider.GetValueAsync(token) : value.ToString();

        return variables;
    }

    private static bool IsShared(string name) =>
        Shared.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)) && !Own.Contains(name);
}
