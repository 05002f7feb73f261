using System.Globalization;
using System.Net.NetworkInformation;
using Cluster.LocalHosting.Engine;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cluster.AspireHosting;

/// <summary>
/// Groups the silos in Aspire's dashboard. Each silo is a separate resource, because registers are stored by silo name and Aspire's
/// replicas have no stable names. Aspire cannot add resources at run time, so spare silos for scaling are declared up front, and hidden
/// until they start.
/// </summary>
internal sealed class SiloGroup(List<IResource> silos, int count) : Resource(GroupName)
{
    public const string GroupName = "silo";
    public const int MaxSilos = 32;

    private readonly Lock _lock = new();
    private Task _scaling = Task.CompletedTask;

    /// <summary>The silos, sorted by number.</summary>
    public List<IResource> Silos => silos;

    /// <summary>The desired number of silos.</summary>
    public int Count { get; private set; } = count;

    public bool IsWanted(string silo) => Silos.FindIndex(known => known.Name == silo) < Count;

    /// <summary>Returns the error for an invalid count, or null.</summary>
    public string? Refuse(int count) =>
        count is < 1 or > MaxSilos
            ? string.Create(CultureInfo.InvariantCulture, $"'{Name}' cannot have {count} replicas. Use 1 to {MaxSilos}.")
            : null;

    /// <summary>Starts more silos, or drains and stops the last ones. Completes after this request and all earlier ones.</summary>
    public Task ScaleAsync(int count, LocalApplication application, CancellationToken cancellationToken)
    {
        lock (_lock)
            return _scaling = ScaleAfterAsync(_scaling, count, application, cancellationToken);
    }

    private async Task ScaleAfterAsync(Task earlier, int count, LocalApplication application, CancellationToken cancellationToken)
    {
        await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        var before = Count;
        Count = count;
        await Task.WhenAll(count > before
            ? Silos[before..count].Select(silo => application.StartAsync(silo, cancellationToken))
            : Silos[count..before].Select(silo => application.StopAsync(silo, cancellationToken)));
        application.Board.NotifyChanged();
    }
}

internal static class SiloExtensions
{
    /// <summary>Adds the silos that start with the application, and on this machine spare ones for scaling.</summary>
    public static IResourceBuilder<ClusterResource> AddSilos<T>(
        this IResourceBuilder<ClusterResource> cluster, int count, Func<string, IResourceBuilder<T>> add)
        where T : IResourceWithEnvironment, IResourceWithArgs, IResourceWithEndpoints
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, SiloGroup.MaxSilos);
        var (builder, silos) = (cluster.ApplicationBuilder, cluster.Resource.Silos);
        if (silos.Count > 0)
            throw new DistributedApplicationException($"The cluster '{cluster.Resource.Name}' already has silos. Call WithSilos once.");

        var run = LocalRun.Of(builder);
        var group = run is null ? null : AddGroup(cluster, count);
        for (var number = 1; number <= (run is null ? count : SiloGroup.MaxSilos); number++)
        {
            var name = string.Create(CultureInfo.InvariantCulture, $"{SiloGroup.GroupName}-{number}");
            var silo = add(name).WithEnvironment("Orleans__Name", name);
            silos.Add(silo.Resource);
            if (run is null)
            {
                silo.WithEndpoint(targetPort: 11111, scheme: "tcp", name: "orleans-silo", env: "Orleans__Endpoints__SiloPort")
                    .WithEndpoint(targetPort: 30000, scheme: "tcp", name: "orleans-gateway", env: "Orleans__Endpoints__GatewayPort")
                    .WithEndpoint(targetPort: 30001, scheme: "tcp", name: "cluster-link", env: "Cluster__Silo__LinkPort");
            }
            else
            {
                RunLocally(silo.WithParentRelationship(group!), run, cluster.Resource);
            }

            // Last, so that the user's variables win.
            silo.WithEnvironment(cluster.Resource.AddSiloVariablesAsync);
            if (number > count)
                silo.WithExplicitStart();
        }

        return cluster;
    }

    /// <summary>Copies the cluster's dependencies to its silos, regardless of the order of the AppHost's calls.</summary>
    public static void PassWaitsToSilos(this ClusterResource cluster)
    {
        foreach (var wait in cluster.Annotations.OfType<WaitAnnotation>())
            cluster.Silos.ForEach(silo => silo.Annotations.Add(wait));
    }

    private static void RunLocally<T>(IResourceBuilder<T> silo, LocalRun run, ClusterResource cluster)
        where T : IResourceWithEnvironment, IResourceWithArgs
    {
        // These are not Aspire endpoints. With this many, its orchestrator waits two minutes at shutdown to confirm their removal.
        var (builder, siloPort, gatewayPort) = (silo.ApplicationBuilder, run.Ports.Take(), run.Ports.Take());
        silo.RunLocally(SiloGroup.GroupName).WithEnvironment(context =>
        {
            var variables = context.EnvironmentVariables;
            variables["Orleans__Endpoints__AdvertisedIPAddress"] = "127.0.0.1";
            variables["Orleans__Endpoints__SiloPort"] = siloPort.ToString(CultureInfo.InvariantCulture);
            variables["Orleans__Endpoints__GatewayPort"] = gatewayPort.ToString(CultureInfo.InvariantCulture);
            foreach (var (key, path) in SagaAssemblies.Variables(builder.Configuration, cluster.Grains.Select(builder.AssemblyOf)))
                variables[key] = path;
        });
        if (!silo.Resource.HasAnnotationOfType<HealthCheckAnnotation>())
        {
            // Do not connect, because Orleans logs connections that send nothing.
            var check = $"{silo.Resource.Name}_gateway_check";
            builder.Services.AddHealthChecks().AddCheck(check, () =>
                Array.Exists(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners(), listener => listener.Port == gatewayPort)
                    ? HealthCheckResult.Healthy()
                    : HealthCheckResult.Unhealthy("It does not listen for clients. Does it call UseOrleans(silo => silo.AddCluster())?"));
            silo.WithHealthCheck(check);
        }
    }

    private static SiloGroup AddGroup(IResourceBuilder<ClusterResource> cluster, int count)
    {
        var group = new SiloGroup(cluster.Resource.Silos, count);
        cluster.ApplicationBuilder.AddResource(group)
            .WithInitialState(new CustomResourceSnapshot { ResourceType = "Silos", State = KnownResourceStates.Running, Properties = [] })
            .WithIconName("Server")
            .WithParentRelationship(cluster.Resource)
            .WithCommand(
                "scale",
                "Scale",
                context => ScaleAsync(group, context),
                new CommandOptions
                {
                    Description = "Starts silos, or stops the last ones, until this many run.",
                    IconName = "ArrowAutofitHeight",
                    IsHighlighted = true,
                    Arguments = [new InteractionInput { Name = "silos", Label = "Silos", InputType = InputType.Number, Required = true }],
                });
        return group;
    }

    private static async Task<ExecuteCommandResult> ScaleAsync(SiloGroup silos, ExecuteCommandContext context)
    {
        var count = context.Arguments.GetInt32("silos");
        if (silos.Refuse(count) is { } reason)
            return CommandResults.Failure(reason);

        await silos.ScaleAsync(count, context.Services.GetRequiredService<LocalApplication>(), context.CancellationToken);
        return CommandResults.Success();
    }
}
