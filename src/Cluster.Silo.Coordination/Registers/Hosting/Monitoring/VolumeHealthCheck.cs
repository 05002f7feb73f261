using System.Net;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Warns when a silo in a container would lose its registers with that container.</summary>
internal sealed partial class VolumeHealthCheck(
    ReplicaStorage storage, ILocalSiloDetails local, IConfiguration configuration, ILogger<VolumeHealthCheck> logger)
    : IHealthCheck, ILifecycleParticipant<ISiloLifecycle>
{
    private const string Mounts = "/proc/self/mountinfo";

    private volatile string? _problem;

    /// <summary>Whether this is a development or test cluster, which may run in a container too.</summary>
    private bool IsLocal => configuration["CLUSTER_CONTROL_URL"] is not null
        || (IPAddress.IsLoopback(local.SiloAddress.Endpoint.Address) && configuration["Orleans:Clustering:ProviderType"] != "Redis");

    /// <summary>Names the storage of a folder if it ends with the container, given the lines of Linux's mountinfo.</summary>
    public static string? EphemeralStorageOf(string folder, IEnumerable<string> mounts)
    {
        var mount = mounts.Select(line => line.Split(' '))
            .Select(fields => (Root: fields[3], At: Regex.Unescape(fields[4]), Type: fields[Array.IndexOf(fields, "-") + 1]))
            .Where(mount => $"{folder}/".StartsWith($"{mount.At.TrimEnd('/')}/", StringComparison.Ordinal))
            .OrderBy(mount => mount.At.Length).LastOrDefault();
        return mount.At is null or "/" ? "the container's own file system"
            : mount.Type is "tmpfs" or "ramfs" ? "a file system in memory"
            : mount.Root.Contains("/kubernetes.io~empty-dir/", StringComparison.Ordinal) ? "an emptyDir"
            : AnonymousVolume().IsMatch(mount.Root) ? "an anonymous volume"
            : null;
    }

    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe<VolumeHealthCheck>(ServiceLifecycleStage.Active, async token =>
    {
        if (IsLocal || !File.Exists(Mounts))
            return;

        if (EphemeralStorageOf(storage.Folder, await File.ReadAllLinesAsync(Mounts, token)) is { } kind)
        {
            _problem = $"The registers of {local.Name} are in {storage.Folder}, on {kind}. Replacing the containers loses registers, "
                + "transactional states and sagas. Mount a named volume there, or set Cluster:Registers:Folder to a folder on one.";
            LogProblem(logger, _problem);
        }
    });

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(_problem is { } problem ? HealthCheckResult.Degraded(problem) : HealthCheckResult.Healthy());

    [GeneratedRegex("/volumes/[0-9a-f]{64}(/_data)?$")]
    private static partial Regex AnonymousVolume();

    [LoggerMessage(LogLevel.Warning, "{Problem}")]
    private static partial void LogProblem(ILogger logger, string problem);
}
