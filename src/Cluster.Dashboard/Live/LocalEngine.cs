namespace Cluster.Dashboard.Live;

/// <summary>The AppHost of the local engine that started this process, if one did.</summary>
internal sealed class LocalEngine : IDisposable
{
    private const string AspireVariable = "CLUSTER_ASPIRE_DASHBOARD";

    /// <summary>
    /// Reads <c>CLUSTER_CONTROL_URL</c> and <c>CLUSTER_CONTROL_TOKEN</c>, which the local engine gives to each process it starts, and
    /// <c>CLUSTER_ASPIRE_DASHBOARD</c>, which an Aspire AppHost sets.
    /// </summary>
    /// <exception cref="ClusterException">The address of Aspire's dashboard is invalid.</exception>
    public LocalEngine(IConfiguration configuration)
    {
        if (configuration["CLUSTER_CONTROL_URL"] is { Length: > 0 } url && configuration["CLUSTER_CONTROL_TOKEN"] is { Length: > 0 } token)
            Control = new ControlClient(new ControlInfo(url, token, 0, configuration["CLUSTER_DATA"] ?? "", default));

        if (configuration[AspireVariable] is { Length: > 0 } aspire)
        {
            Aspire = Uri.TryCreate(aspire, UriKind.Absolute, out var address)
                && (address.Scheme == Uri.UriSchemeHttp || address.Scheme == Uri.UriSchemeHttps)
                ? address
                : throw new ClusterException(
                    $"{AspireVariable} is '{aspire}'; it must be the http or https address of Aspire's dashboard, or be left out.");
        }
    }

    /// <summary>Calls the AppHost; null when something else (Aspire, a container engine, a person) started this process.</summary>
    public ControlClient? Control { get; }

    /// <summary>The base for relative paths in queries: the parent of the data folder. Null without a local engine.</summary>
    public string? Folder =>
        Control?.Info.DataFolder is { Length: > 0 } data ? Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(data)) : null;

    /// <summary>Aspire's own dashboard, which has the logs, traces and metrics of all resources; null where there is none.</summary>
    public Uri? Aspire { get; }

    /// <summary>The error message for resource requests without a local engine.</summary>
    public static string Elsewhere =>
        "This dashboard was not started by the local engine, so resources are not managed here. "
        + "Under Aspire, start, stop and watch them in Aspire's own dashboard.";

    public void Dispose() => Control?.Dispose();
}
