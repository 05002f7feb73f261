using Cluster.Dashboard.Access;
using Cluster.Dashboard.Live;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Cluster.Dashboard.Api;

/// <summary>The HTTP endpoint for the cluster's health. It uses the last reading, and puts no load on the cluster.</summary>
internal static class HealthEndpoints
{
    public static void MapHealth(this IEndpointRouteBuilder api) =>
        api.MapGet("/health", Get).WithTags("Health").WithName("GetHealth").WithSummary("Get the cluster's health");

    private static Ok<ClusterHealth> Get(LiveState live, UserView view, TimeProvider time)
    {
        var summary = ClusterSummary.At(live, time.GetUtcNow());
        return TypedResults.Ok(new ClusterHealth(
            summary.Health.ToString(),
            [.. summary.Problems.Select(view.OfProblem)],
            // The last known count is meaningless once no silo responds.
            summary.Health == Health.Unhealthy ? 0 : summary.ActiveSilos.Count(),
            summary.RunningJobs.Count(),
            summary.ReadAt));
    }
}
