using Cluster.LocalHosting.Control;
using Cluster.Shared;
using Microsoft.Extensions.Configuration;

namespace Cluster.Cli.Connection;

/// <summary>
/// Locates the target cluster. In order of precedence: the <c>--data</c> folder, the environment variables from an AppHost or <c>cluster
/// env</c>, and the nearest <c>.cluster</c> folder with a running AppHost in or above the working directory.
/// </summary>
internal sealed class ClusterLocation
{
    private const string ClientFile = "client.json";
    private const string SiloFile = "silo.json";

    private readonly string _missing;

    private ClusterLocation(ControlInfo? appHost, string? clientFile, string missing)
    {
        AppHost = appHost;
        ClientFilePath = clientFile;
        _missing = missing;
    }

    /// <summary>The AppHost that runs the cluster, or null when something else does.</summary>
    public ControlInfo? AppHost { get; }

    /// <summary>The file with the client's configuration, or null when the environment holds it.</summary>
    public string? ClientFilePath { get; }

    /// <exception cref="CommandFailedException">No cluster is there (exit code 3).</exception>
    public static ClusterLocation Find(string? data, string workingDirectory)
    {
        if (data is not null)
            return InDataFolder(data);

        var client = EnvironmentNamesCluster();
        if (Environment.GetEnvironmentVariable("CLUSTER_CONTROL_URL") is { Length: > 0 } && ControlClient.Find() is { } parent)
        {
            // Prefer the control file, which also has the process ID.
            return new ClusterLocation(
                ControlClient.FindIn(parent.DataFolder) ?? parent, client ? null : Path.Combine(parent.DataFolder, ClientFile), "");
        }

        if (client)
        {
            return OfEnvironment() ?? new ClusterLocation(
                null,
                null,
                "The environment specifies a cluster (Orleans__ClusterId) but no AppHost. "
                + "Specify the AppHost's .cluster folder with --data DIR.");
        }

        return ControlClient.Find(workingDirectory) is { } nearest
            ? new ClusterLocation(nearest, Path.Combine(nearest.DataFolder, ClientFile), "")
            : throw new CommandFailedException(
                ExitCode.NoCluster,
                $"No cluster is running here: found no {DefaultFolder.Name} folder with a running AppHost in {workingDirectory} or above. "
                + "Start one with 'cluster up', or specify its folder with --data DIR.");
    }

    /// <summary>The AppHost.</summary>
    /// <exception cref="CommandFailedException">None is known (exit code 3).</exception>
    public ControlInfo RequireAppHost() => AppHost ?? throw new CommandFailedException(ExitCode.NoCluster, _missing);

    /// <summary>The configuration of a client of the cluster.</summary>
    /// <exception cref="CommandFailedException">The AppHost has not written it yet (exit code 3).</exception>
    public IConfiguration ClientConfiguration()
    {
        if (ClientFilePath is null)
            return new ConfigurationBuilder().AddEnvironmentVariables().Build();

        // The AppHost's processes inherit these settings from its environment, so they are in no file.
        var environment = new ConfigurationBuilder().AddEnvironmentVariables().Build();
        var own = environment.GetSection("Cluster:Tls").AsEnumerable()
            .Concat(environment.GetSection(ClusterConnection.TimeoutKey).AsEnumerable().Where(setting => setting.Value is not null));
        return File.Exists(ClientFilePath)
            ? new ConfigurationBuilder().AddJsonFile(ClientFilePath, optional: false, reloadOnChange: false).AddInMemoryCollection(own)
                .Build()
            : throw new CommandFailedException(
                ExitCode.NoCluster, $"{ClientFilePath} does not exist yet: the cluster is still starting. See 'cluster status'.");
    }

    /// <summary>The configuration of a silo that joins the cluster, with all that a client needs.</summary>
    /// <exception cref="CommandFailedException">The AppHost has not written it yet (exit code 3).</exception>
    public IConfiguration SiloConfiguration()
    {
        var client = ClientConfiguration();
        return ClientFilePath is null
            ? client
            : new ConfigurationBuilder()
                .AddConfiguration(client)
                .AddJsonFile(Path.Combine(Path.GetDirectoryName(ClientFilePath)!, SiloFile), optional: true, reloadOnChange: false)
                .Build();
    }

    private static ClusterLocation InDataFolder(string data)
    {
        var folder = new[] { data, Path.Combine(data, DefaultFolder.Name) }.FirstOrDefault(
            f => File.Exists(Path.Combine(f, ControlClient.FileName)))
            ?? throw NotRunning(Directory.Exists(Path.Combine(data, DefaultFolder.Name)) ? Path.Combine(data, DefaultFolder.Name) : data);
        return ControlClient.FindIn(folder) is { } info
            ? new ClusterLocation(info, Path.Combine(folder, ClientFile), "")
            : throw new CommandFailedException(
                ExitCode.NoCluster, $"The AppHost for {folder} has exited. Start it again with 'cluster up --data {folder}'.");
    }

    private static CommandFailedException NotRunning(string folder) => new(
        ExitCode.NoCluster,
        $"No cluster is running in {folder}: it has no {ControlClient.FileName}. Start one there with 'cluster up --data {folder}'.");

    /// <summary>Finds the AppHost after <c>cluster env</c>, unless the user has since pointed the variables at another cluster.</summary>
    private static ClusterLocation? OfEnvironment()
    {
        var environment = new ConfigurationBuilder().AddEnvironmentVariables().Build();
        if (environment["CLUSTER_DATA"] is not { Length: > 0 } folder || ControlClient.FindIn(folder) is not { } appHost)
            return null;

        var file = Path.Combine(appHost.DataFolder, ClientFile);
        var (own, id) = (new ConfigurationBuilder().AddJsonFile(file, optional: true).Build(), environment["Orleans:ClusterId"]);
        if (own["Orleans:ClusterId"] == id)
            return new ClusterLocation(appHost, null, "");

        // Each run has its own ID and ports, but a data folder keeps its secret.
        var isOfEarlierRun = Guid.TryParseExact(id?.Split('-')[^1], "N", out _) && own["Cluster:Secret"] == environment["Cluster:Secret"];
        return isOfEarlierRun ? new ClusterLocation(appHost, file, "") : null;
    }

    private static bool EnvironmentNamesCluster() =>
        Environment.GetEnvironmentVariable("Orleans__ClusterId") is { Length: > 0 }
        || Environment.GetEnvironmentVariable("Orleans:ClusterId") is { Length: > 0 };
}
