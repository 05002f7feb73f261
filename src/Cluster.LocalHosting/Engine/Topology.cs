using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Processes;
using Cluster.LocalHosting.Servers;
using Cluster.LocalHosting.Terminal;

namespace Cluster.LocalHosting.Engine;

/// <summary>The programs of a cluster, as absolute paths of their assemblies.</summary>
internal sealed record ClusterPrograms(string Silo, string Dashboard, string Tour)
{
    /// <summary>Returns the programs in one folder, as in the CLI's package.</summary>
    public static ClusterPrograms In(string folder) =>
        new(Path.Combine(folder, "Cluster.Node.dll"), Path.Combine(folder, "Cluster.Dashboard.dll"), Path.Combine(folder, "Tour.dll"));
}

/// <summary>
/// Builds each program's environment: the same variables that Aspire would set, so that the program behaves alike under both hosts, and the
/// address of the engine.
/// </summary>
/// <param name="control">The engine's address and token.</param>
/// <param name="membership">The <c>redis</c> resource, which stores membership and reminders.</param>
/// <param name="grains">The <c>grains</c> resource, which stores grain state.</param>
/// <param name="sagas">The variables that name the saga assemblies.</param>
/// <param name="allowDrills">Whether partition drills are allowed.</param>
internal sealed class Topology(
    ControlInfo control, StorageDriver membership, StorageDriver grains, Dictionary<string, string> sagas, bool allowDrills)
{
    private const string ServiceId = "cluster-platform";

    /// <summary>
    /// Unique per run, so that silos do not wait for the dead silos of an earlier run. Grain state belongs to the service ID, and survives.
    /// </summary>
    private readonly string _clusterId = $"cluster-{Guid.NewGuid():N}";

    /// <summary>The variables that every silo needs, in any host, including storage and shared code. Excludes its name and ports.</summary>
    public Dictionary<string, string> MemberVariables() => new(ClientVariables().Concat(sagas))
    {
        ["Orleans__Endpoints__AdvertisedIPAddress"] = "127.0.0.1",
        ["Orleans__Reminders__ProviderType"] = membership.ProviderType,
        ["Orleans__Reminders__ServiceKey"] = "redis",
        ["Orleans__GrainStorage__Default__ProviderType"] = grains.ProviderType,
        ["Orleans__GrainStorage__Default__ServiceKey"] = "grains",
        ["ConnectionStrings__grains"] = grains.ConnectionString,
        ["Cluster__Data__JobAssemblies"] = Path.Combine(control.DataFolder, "jobs"),
        ["Cluster__Files__MainFolder"] = Path.Combine(control.DataFolder, "files"),
        ["CLUSTER_DATA"] = control.DataFolder,
    };

    public Dictionary<string, string> SiloVariables(string name, int port, int siloPort, int gatewayPort)
    {
        var variables = Variables("silo", name, port, MemberVariables());
        variables["Orleans__Name"] = name;
        variables["Orleans__Endpoints__SiloPort"] = siloPort.ToString();
        variables["Orleans__Endpoints__GatewayPort"] = gatewayPort.ToString();
        if (allowDrills)
            variables["Cluster__Registers__AllowDrills"] = "true";

        return variables;
    }

    /// <param name="port">The dashboard's HTTP port.</param>
    /// <param name="scaling">The autoscaling range, such as 3..6, or null for a fixed number of silos.</param>
    /// <param name="sqlPort">The port for PostgreSQL clients, or null.</param>
    public Dictionary<string, string> DashboardVariables(int port, string? scaling, string? sqlPort)
    {
        var variables = Variables("dashboard", "dashboard", port, ClientVariables());
        if (scaling is not null)
            variables["Cluster__Dashboard__Scaling"] = scaling;

        if (sqlPort is not null)
            variables["Cluster__Dashboard__Postgres__Port"] = sqlPort;

        return variables;
    }

    public Dictionary<string, string> TourVariables() => Variables("tour", "tour", null, ClientVariables());

    private Dictionary<string, string> Variables(string group, string name, int? port, Dictionary<string, string> cluster)
    {
        var variables = ProcessEnvironment.Inherited();
        variables.TryAdd("Logging__Console__FormatterName", "simple");
        variables.TryAdd("Logging__Console__FormatterOptions__SingleLine", "true");
        foreach (var (key, value) in cluster)
            variables[key] = value;

        if (port is not null)
            variables["ASPNETCORE_URLS"] = $"http://127.0.0.1:{port}";

        variables["OTEL_SERVICE_NAME"] = group;
        variables["OTEL_RESOURCE_ATTRIBUTES"] = $"service.instance.id={name}";
        variables["CLUSTER_DATA"] = control.DataFolder;
        variables["CLUSTER_CONTROL_URL"] = control.Url;
        variables["CLUSTER_CONTROL_TOKEN"] = control.Token;
        variables[CommandText.Variable] = CommandText.OfAppHost(control.DataFolder);
        variables["Cluster__Data__WorkFolder"] = Path.Combine(control.DataFolder, "work", name);
        return variables;
    }

    private Dictionary<string, string> ClientVariables() => new()
    {
        ["Orleans__ClusterId"] = _clusterId,
        ["Orleans__ServiceId"] = ServiceId,
        ["Orleans__Clustering__ProviderType"] = membership.ProviderType,
        ["Orleans__Clustering__ServiceKey"] = "redis",
        ["ConnectionStrings__redis"] = membership.ConnectionString,
        ["Cluster__Secret"] = control.Secret ?? "Off",
    };
}
