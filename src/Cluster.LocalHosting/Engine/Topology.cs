using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Processes;
using Cluster.LocalHosting.Servers;
using Cluster.LocalHosting.Terminal;

namespace Cluster.LocalHosting.Engine;

/// <summary>The programs of a cluster, as absolute paths of their assemblies.</summary>
internal sealed record ClusterPrograms(string Silo, string Dashboard, string Tour)
{
    /// <summary>As they lie side by side in the package of the <c>cluster</c> command.</summary>
    public static ClusterPrograms In(string folder) =>
        new(Path.Combine(folder, "Cluster.Node.dll"), Path.Combine(folder, "Cluster.Dashboard.dll"), Path.Combine(folder, "Tour.dll"));
}

/// <summary>
/// What each program of the cluster is given: the variables that Aspire would give it, so that it cannot tell who started it, and besides
/// them how to reach the engine.
/// </summary>
/// <param name="control">How to reach the engine.</param>
/// <param name="membership">Serves the resource <c>redis</c>: membership and reminders.</param>
/// <param name="grains">Serves the resource <c>grains</c>: the states of grains.</param>
/// <param name="sagas">The variables that name the assemblies with sagas.</param>
/// <param name="allowDrills">Whether silos may be cut off from each other on request.</param>
internal sealed class Topology(
    ControlInfo control, StorageDriver membership, StorageDriver grains, Dictionary<string, string> sagas, bool allowDrills)
{
    private const string ServiceId = "cluster-platform";

    /// <summary>
    /// In each run a cluster of its own, whose silos need not wait for dead ones of an earlier run; what grains keep belongs to the
    /// service.
    /// </summary>
    private readonly string _clusterId = $"cluster-{Guid.NewGuid():N}";

    /// <summary>What a client outside needs, as configuration.</summary>
    public object ClientConfiguration => new
    {
        Orleans = new { ClusterId = _clusterId, ServiceId, Clustering = new { membership.ProviderType, ServiceKey = "redis" } },
        ConnectionStrings = new { redis = membership.ConnectionString },
    };

    /// <summary>What a silo outside needs, likewise. Clients do not read it: it has the password of the storage.</summary>
    public IReadOnlyDictionary<string, string> SiloConfiguration =>
        MemberVariables().ToDictionary(variable => variable.Key.Replace("__", ":", StringComparison.Ordinal), variable => variable.Value);

    public Dictionary<string, string> SiloVariables(string name, int port, int siloPort, int gatewayPort)
    {
        var variables = Variables("silo", name, port, MemberVariables());
        variables["Orleans__Name"] = name;
        variables["Orleans__Endpoints__SiloPort"] = siloPort.ToString();
        variables["Orleans__Endpoints__GatewayPort"] = gatewayPort.ToString();
        if (allowDrills)
        {
            variables["Cluster__Registers__AllowDrills"] = "true";
        }

        return variables;
    }

    /// <param name="port">Where the dashboard listens.</param>
    /// <param name="scaling">The range in which the load decides how many silos run, such as 3..6; null when it does not.</param>
    /// <param name="sqlPort">The port for PostgreSQL clients, or null.</param>
    public Dictionary<string, string> DashboardVariables(int port, string? scaling, string? sqlPort)
    {
        var variables = Variables("dashboard", "dashboard", port, ClientVariables());
        if (scaling is not null)
        {
            variables["Cluster__Dashboard__Scaling"] = scaling;
        }

        if (sqlPort is not null)
        {
            variables["Cluster__Dashboard__Postgres__Port"] = sqlPort;
        }

        return variables;
    }

    public Dictionary<string, string> TourVariables(string dashboard)
    {
        var variables = Variables("tour", "tour", null, ClientVariables());
        variables["services__dashboard__http__0"] = dashboard;
        return variables;
    }

    private Dictionary<string, string> Variables(string group, string name, int? port, Dictionary<string, string> cluster)
    {
        var variables = ProcessEnvironment.Inherited();
        variables.TryAdd("Logging__Console__FormatterName", "simple");
        variables.TryAdd("Logging__Console__FormatterOptions__SingleLine", "true");
        foreach (var (key, value) in cluster)
        {
            variables[key] = value;
        }

        if (port is not null)
        {
            variables["ASPNETCORE_URLS"] = $"http://127.0.0.1:{port}";
        }

        variables["OTEL_SERVICE_NAME"] = group;
        variables["OTEL_RESOURCE_ATTRIBUTES"] = $"service.instance.id={name}";
        variables["CLUSTER_DATA"] = control.DataFolder;
        variables["CLUSTER_CONTROL_URL"] = control.Url;
        variables["CLUSTER_CONTROL_TOKEN"] = control.Token;
        variables[CommandText.Variable] = CommandText.OfAppHost(control.DataFolder);
        variables["Cluster__Data__WorkFolder"] = Path.Combine(control.DataFolder, "work", name);
        return variables;
    }

    /// <summary>What makes a program a client of the cluster.</summary>
    private Dictionary<string, string> ClientVariables() => new()
    {
        ["Orleans__ClusterId"] = _clusterId,
        ["Orleans__ServiceId"] = ServiceId,
        ["Orleans__Clustering__ProviderType"] = membership.ProviderType,
        ["Orleans__Clustering__ServiceKey"] = "redis",
        ["ConnectionStrings__redis"] = membership.ConnectionString,
    };

    /// <summary>
    /// What makes a program a silo of the cluster, whoever hosts it: also storage, and the code that each silo must have. Its name and
    /// ports are its own.
    /// </summary>
    private Dictionary<string, string> MemberVariables() => new(ClientVariables().Concat(sagas))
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
}
