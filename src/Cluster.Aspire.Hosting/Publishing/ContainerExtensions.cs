namespace Cluster.AspireHosting;

/// <summary>
/// A container that must never run twice at once. Aspire's Kubernetes publisher makes a StatefulSet of a resource with a connection string.
/// </summary>
internal sealed class StatefulContainer(string name) : ContainerResource(name), IResourceWithConnectionString
{
    public ReferenceExpression ConnectionStringExpression => ReferenceExpression.Create($"{this.GetEndpoint("http")}");
}

internal static class ContainerExtensions
{
    /// <summary>Adds a container that serves HTTP. Its image is a placeholder until it gets a Dockerfile.</summary>
    public static IResourceBuilder<StatefulContainer> AddStatefulContainer(
        this IDistributedApplicationBuilder builder, string name, int? port = null, int targetPort = 8080) =>
        builder.AddResource(new StatefulContainer(name)).WithImage(name.ToLowerInvariant()).WithHttpEndpoint(port, targetPort);

    /// <summary>Returns the cluster's secret parameter for a purpose. Unless the AppHost declares it, the publisher generates it.</summary>
    public static ParameterResource AddSecret(this IResourceBuilder<ClusterResource> cluster, string purpose)
    {
        var (builder, name) = (cluster.ApplicationBuilder, $"{cluster.Resource.Name}-{purpose}");
        return builder.Resources.OfType<ParameterResource>().FirstOrDefault(parameter => parameter.Name == name)
            ?? builder.AddParameter(name, new GenerateParameterDefault { MinLength = 32, Special = false }, secret: true).Resource;
    }

    /// <summary>Makes Redis log every write. Aspire's own persistence takes only snapshots, by default once a minute.</summary>
    public static void UseAppendOnlyFile(this IResourceBuilder<RedisResource> redis) => redis.WithArgs(context =>
    {
        // With an append-only file, Redis ignores a snapshot. So an existing snapshot first becomes the beginning of that file.
        const string Convert = "[ -e appendonlydir ] || [ -e appendonly.aof ] || [ ! -e dump.rdb ] "
            + "|| (cp dump.rdb snapshot.tmp && mv snapshot.tmp appendonly.aof) || exit 1";
        if (string.Join(' ', context.Args).Contains("--appendonly yes", StringComparison.Ordinal) && context.Args is not ["-c", _, _, ..])
            return;

        context.Args[1] = context.Args is ["-c", string command, ..]
            ? $"{Convert}; {command} --appendonly yes"
            : throw new DistributedApplicationException(
                $"'{redis.Resource.Name}' would forget members and reminders in a crash. Add --appendonly yes to its command.");
    });
}
