using System.Globalization;
using Cluster.LocalHosting.Processes;
using Cluster.LocalHosting.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cluster.AspireHosting;

/// <summary>A server of this machine that Aspire runs as a process.</summary>
internal sealed class ServerProcess(string name, ProcessSpec program, string connectionString)
    : ExecutableResource(name, program.Path, program.WorkingDirectory), IResourceWithConnectionString
{
    public ReferenceExpression ConnectionStringExpression { get; } = ReferenceExpression.Create($"{connectionString}");
}

/// <summary>Storage without a process of its own: a file, a database of a server, or a server that a connection string names.</summary>
internal sealed class GivenServer(string name, string connectionString) : Resource(name), IResourceWithConnectionString
{
    public ReferenceExpression ConnectionStringExpression { get; } = ReferenceExpression.Create($"{connectionString}");
}

internal static class ServerExtensions
{
    /// <summary>Adds the resource for <paramref name="driver"/>, with its health check.</summary>
    public static async Task<IResourceBuilder<IResourceWithConnectionString>> AddServerAsync(
        this IDistributedApplicationBuilder builder, string name, StorageDriver driver)
    {
        builder.Services.AddHealthChecks().AddAsyncCheck(name, async cancellationToken =>
        {
            var report = await driver.CheckAsync(cancellationToken);
            return report.IsHealthy ? HealthCheckResult.Healthy(report.Reason) : HealthCheckResult.Unhealthy(report.Reason);
        });
        return await driver.PrepareAsync(CancellationToken.None) is { } program
            ? Configure(AddProcess(builder, name, program, driver.ConnectionString, driver.Endpoints))
            : Configure(builder.AddResource(new GivenServer(name, driver.ConnectionString))
                .WithInitialState(
                    new CustomResourceSnapshot { ResourceType = driver.Type, State = KnownResourceStates.Running, Properties = [] }));

        IResourceBuilder<IResourceWithConnectionString> Configure<T>(IResourceBuilder<T> resource)
            where T : IResourceWithConnectionString =>
            (IResourceBuilder<IResourceWithConnectionString>)resource
                .WithHealthCheck(name)
                .WithAnnotation(new ShownAnnotation(driver.Type, name, driver.Source));
    }

    private static IResourceBuilder<ServerProcess> AddProcess(
        IDistributedApplicationBuilder builder, string name, ProcessSpec program, string connectionString, IReadOnlyList<string> endpoints)
    {
        var server = builder.AddResource(new ServerProcess(name, program, connectionString)).WithArgs([.. program.Arguments]);
        var port = int.Parse(endpoints[0].Split(':')[^1], CultureInfo.InvariantCulture);
        server.WithEndpoint(port: port, targetPort: port, scheme: "tcp", name: "tcp", isProxied: false);
        foreach (var (key, value) in program.Environment.Where(
            variable => Environment.GetEnvironmentVariable(variable.Key) != variable.Value))
        {
            server.WithEnvironment(key, value);
        }

        return server.WithEnvironment(RunRecord.Variable, LocalRun.Of(builder)!.Folder.Run.Run);
    }
}
