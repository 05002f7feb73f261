using Cluster.Shared;

namespace Cluster.Dashboard.Live;

/// <summary>A summary of the cluster for the overview, the banner and the health endpoint.</summary>
/// <param name="Health">The overall health.</param>
/// <param name="Problems">The current problems, one sentence each.</param>
/// <param name="Silos">The silos in the membership table, including dead ones.</param>
/// <param name="Jobs">The newest jobs first.</param>
/// <param name="ReadAt">When the silos were last read (UTC), or null when they never were.</param>
internal sealed record ClusterSummary(
    Health Health,
    IReadOnlyList<string> Problems,
    IReadOnlyList<SiloInfo> Silos,
    IReadOnlyList<JobStatus> Jobs,
    DateTimeOffset? ReadAt)
{
    /// <summary>How long a silo that left unexpectedly is reported as a problem.</summary>
    private static readonly TimeSpan DepartureNotice = TimeSpan.FromMinutes(1);

    public IEnumerable<SiloInfo> ActiveSilos => Silos.Where(silo => silo.IsActive());

    public IEnumerable<JobStatus> RunningJobs => Jobs.Where(job => !job.IsFinal);

    public static ClusterSummary At(LiveState live, DateTimeOffset now)
    {
        var silos = live.Silos.Current;
        var resources = live.Resources.Current;
        List<string> problems =
        [
            .. silos.Problem is { } cluster ? [$"The cluster cannot be reached. {cluster}"] : Array.Empty<string>(),
            .. silos is { Problem: null, Value: { } members } ? members.Problems() : [],
            .. resources.Problem is { } engine ? [engine] : Array.Empty<string>(),
            .. ResourceProblems(resources.Value ?? [], live.SettledRestarts),
            .. SiloProblems(silos.Value ?? [], resources.Value, live, now),
        ];

        return new ClusterSummary(
            HealthOf(silos, problems), problems, silos.Value ?? [], live.Jobs.Current.Value ?? [], silos.ReadAt);
    }

    private static Health HealthOf(Reading<IReadOnlyList<SiloInfo>> silos, List<string> problems) => silos switch
    {
        { Value: null, Problem: null } => Health.Unknown,
        { Problem: not null } => Health.Unhealthy,
        _ when !silos.Value!.Any(silo => silo.IsActive()) => Health.Unhealthy,
        _ => problems.Count > 0 ? Health.Degraded : Health.Healthy,
    };

    private static IEnumerable<string> ResourceProblems(IReadOnlyList<ResourceStatus> resources, SettledRestarts restarts)
    {
        // The tour is a sample client. The cluster serves whether or not it succeeds.
        foreach (var resource in resources.MergeEmbedded().Where(resource => resource.Name != "tour"))
        {
            var because = resource.Reason is { Length: > 0 } reason ? $": {reason}" : ".";
            if (resource.State is ResourceState.Unhealthy or ResourceState.FailedToStart)
                yield return $"{resource.Name} {resource.State.Words()}{because}";
            else if (resource.State == ResourceState.Waiting && because.Contains("; starts again after", StringComparison.Ordinal))
                yield return $"{resource.Name} died and is waiting for its restart{because}";
            else if (restarts.IsRestarting(resource))
                yield return $"{resource.Name} died and is starting again.";
        }
    }

    /// <summary>Reports unresponsive members, and silos that left without being stopped or removed by scaling.</summary>
    private static IEnumerable<string> SiloProblems(
        IReadOnlyList<SiloInfo> silos, IReadOnlyList<ResourceStatus>? resources, LiveState live, DateTimeOffset now)
    {
        var present = silos.Where(silo => !silo.IsGone()).ToList();
        foreach (var silo in present.Where(silo => silo.IsActive() && silo.Activations is null))
            yield return $"{silo.Name} is a member of the cluster but is not responding.";

        var lost = silos.Where(silo => silo.IsGone()).Select(silo => silo.Name).Distinct(StringComparer.Ordinal)
            .Except(present.Select(silo => silo.Name), StringComparer.Ordinal)
            .Where(name => live.SiloHistory[name] is [.., var last] && now - last.At < DepartureNotice);
        foreach (var name in lost)
        {
            var resource = resources?.FirstOrDefault(resource => resource.Name == name);
            // The silo was removed or stopped on request, or is restarting. A crash is already reported as a resource problem.
            var isExplained = resources is not null
                && resource is null
                    or { State: ResourceState.Stopping or ResourceState.Exited or ResourceState.Waiting or ResourceState.Starting };
            if (!isExplained)
                yield return $"{name} has left the cluster; {present.Count(silo => silo.IsActive())} active silos remain.";
        }
    }
}
