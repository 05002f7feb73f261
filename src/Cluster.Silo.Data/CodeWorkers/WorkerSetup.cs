using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Client;
using Cluster.Messaging.Hosting;
using Cluster.Security;
using Cluster.Silo.Data.Uploads;
using Cluster.Silo.Files;
using Cluster.Silo.Stores;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Services;

namespace Cluster.Silo.Compute;

/// <summary>What a silo tells a new code worker on its standard input. It includes secrets.</summary>
/// <param name="Key">Admits the worker to the <see cref="IWorkerGate"/>.</param>
/// <param name="Silo">The silo's name.</param>
/// <param name="Address">The silo's address.</param>
/// <param name="Gateway">The address of its gateway.</param>
/// <param name="Configuration">Its configuration, without the sections that <paramref name="Options"/> replaces.</param>
/// <param name="Options">Its options as a JSON configuration, with the values that its program sets in code.</param>
/// <param name="Protected">The paths that no job may use.</param>
/// <param name="Packages">The type and the name of each method that adds an optional package.</param>
/// <param name="GrainAssemblies">The files with the interfaces of the users' grains.</param>
/// <param name="GrainServices">The ID of each of the silo's grain services, by the name of its interface.</param>
internal sealed record WorkerSettings(
    Guid Key, string Silo, string Address, string Gateway, Dictionary<string, string?> Configuration, string Options, string[] Protected,
    string[][] Packages, string[] GrainAssemblies, Dictionary<string, string> GrainServices);

/// <summary>A method such as <c>AddS3Stores</c> that a silo has called, and that its code workers must call too.</summary>
internal sealed record WorkerPackage(Func<ISiloBuilder, ISiloBuilder> Add);

/// <summary>Describes a silo to its code workers. Only a silo with <c>AddCluster</c> has this service.</summary>
internal sealed class WorkerSetup(IServiceProvider services, IConfiguration configuration, ILocalSiloDetails silo)
{
    private static readonly JsonSerializerOptions Json = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

    private static readonly string[] Replaced =
    [
        "Orleans:", "Cluster:Data:", "Cluster:Files:", "Cluster:Sql:", "Cluster:Learning:", "Cluster:Stores:", "Cluster:Client:",
        SiloConnectionStrings.Section,
    ];

    /// <summary>False in Orleans' test clusters, whose connections exist only within their process.</summary>
    public bool IsEnabled { get; } = services.GetKeyedServices<IConnectionListenerFactory>(KeyedService.AnyKey)
        .All(listeners => listeners.GetType().Assembly.GetName().Name != "Orleans.TestingHost");

    public string SiloName => silo.Name;

    public static void AddTo(ISiloBuilder builder)
    {
        builder.Services.AddSingleton(services => ActivatorUtilities.CreateInstance<WorkerSetup>(services, builder.Configuration));
        builder.AddGrainService<WorkerGate>();
    }

    /// <exception cref="WorkerLostException">This silo cannot have workers.</exception>
    public WorkerSettings CreateSettings()
    {
        // Without the hook, the worker would run the silo's Main.
        if (AppContext.TryGetSwitch("System.StartupHookProvider.IsSupported", out var hasHooks) && !hasHooks)
            throw new WorkerLostException($"{silo.Name} cannot start a process for uploaded code. Set StartupHookSupport in its project.");

        if (Get<EndpointOptions>().GatewayPort == 0)
            throw new WorkerLostException($"{silo.Name} needs a gateway port to run uploaded code. Set Orleans:Endpoints:GatewayPort.");

        var grainServices =
            from service in services.GetServices<IGrainService>()
            from type in service.GetType().GetInterfaces()
            where OwnAssemblies.Includes(type.Assembly) && type.IsAssignableTo(typeof(IGrainService))
            select KeyValuePair.Create(type.FullName!, ((IGrainContext)service).GrainId.ToString());
        return new(
            Guid.NewGuid(),
            silo.Name,
            silo.SiloAddress.ToParsableString(),
            silo.GatewayAddress.ToParsableString(),
            ClusterConfiguration.Without(configuration, Replaced).AsEnumerable().ToDictionary(),
            JsonSerializer.Serialize(DescribeOptions(), Json),
            [.. services.GetRequiredService<FileGuard>().Protected],
            [.. services.GetServices<WorkerPackage>().Select(package => package.Add.Method).Distinct().Select(NameOf)],
            [.. Get<GrainTypeOptions>().Interfaces.Select(type => type.Assembly).Distinct().Where(IsOfUser).Select(file => file.Location)],
            grainServices.ToDictionary());

        static string[] NameOf(MethodInfo method) => [method.DeclaringType!.AssemblyQualifiedName!, method.Name];
    }

    private static bool IsOfUser(Assembly assembly) => assembly.Location.Length > 0 && !OwnAssemblies.Includes(assembly)
        && !assembly.GetName().Name!.StartsWith("Orleans.", StringComparison.Ordinal);

    private object DescribeOptions()
    {
        var (cluster, secret) = (Get<ClusterOptions>(), services.GetRequiredService<ClusterSecret>());
        var needsSecret = !secret.IsOfAccount || services.GetService<TlsConnections>() is null;
        var data = JsonSerializer.SerializeToNode(Get<ClusterDataOptions>(), Json)!;
        data[nameof(ClusterDataOptions.AllowUploads)] = services.GetRequiredService<SiloUploads>().Refusal is null;
        return new
        {
            Orleans = new
            {
                cluster.ClusterId,
                cluster.ServiceId,
                Messaging = new
                {
                    Get<SiloMessagingOptions>().ResponseTimeout,
                    MaxMessageBodySize = services.GetRequiredService<MessageLimit>().Bytes,
                },
            },
            Cluster = new
            {
                Secret = (needsSecret ? secret.Find() : null) ?? "Off",
                Data = data,
                Files = Get<ClusterFilesOptions>(),
                Sql = Get<ClusterSqlOptions>(),
                Learning = Get<ClusterLearningOptions>(),
                Stores = services.GetRequiredService<FileStores>().All.ToDictionary(store => store.Name, store => store.Settings.Options),
            },
        };
    }

    private T Get<T>()
        where T : class => services.GetRequiredService<IOptions<T>>().Value;
}
