using System.Diagnostics;

namespace Cluster.LocalHosting.Control;

/// <summary>
/// How to reach a running AppHost: the content of <c>.cluster/apphost.json</c> (readable by its owner only),
/// and of the variables <c>CLUSTER_CONTROL_URL</c> and <c>CLUSTER_CONTROL_TOKEN</c> that its processes are given.
/// </summary>
/// <param name="Url">The control API's address on loopback.</param>
/// <param name="Token">Sent as a bearer token with each request.</param>
/// <param name="ProcessId">The AppHost's process.</param>
/// <param name="DataFolder">The <c>.cluster</c> folder, as an absolute path.</param>
/// <param name="StartedAt">When the AppHost started (UTC).</param>
public sealed record ControlInfo(string Url, string Token, int ProcessId, string DataFolder, DateTimeOffset StartedAt)
{
    /// <summary>The cluster's secret, which its silos and its dashboard require. Null if it is turned off, or unknown.</summary>
    public string? Secret { get; init; }

    /// <summary>Returns the address that signs a browser in to the dashboard at <paramref name="dashboard"/>.</summary>
    public string SignInLink(string dashboard) =>
        Secret is null ? dashboard : $"{dashboard.TrimEnd('/')}/login?t={Uri.EscapeDataString(Secret)}";

    /// <summary>
    /// Returns whether the AppHost's process is running. A zombie, which is common in a container without an init process, counts as
    /// exited. It is recognized by its empty command line.
    /// </summary>
    public bool IsRunning()
    {
        try
        {
            using var process = Process.GetProcessById(ProcessId);
            return !process.HasExited && (!OperatingSystem.IsLinux() || File.ReadAllBytes($"/proc/{ProcessId}/cmdline").Length > 0);
        }
        catch (Exception e) when (e is ArgumentException or IOException)
        {
            return false;
        }
    }
}
