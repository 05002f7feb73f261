using System.ComponentModel;
using Cluster.Dashboard.Live;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Cluster.Dashboard.Api;

/// <summary>The HTTP endpoints for silos.</summary>
internal static class SiloEndpoints
{
    public static void MapSilos(this IEndpointRouteBuilder api)
    {
        api.MapGet("/silos", ListAsync).WithTags("Silos").WithName("ListSilos")
            .WithSummary("List the silos with their state and load")
            .ProducesProblem(StatusCodes.Status503ServiceUnavailable);
        api.MapGet("/scaling", AdviseScalingAsync).WithTags("Silos").WithName("AdviseScaling")
            .WithSummary("Get the recommended number of silos; poll about every 15 s to autoscale")
            .ProducesProblem(StatusCodes.Status503ServiceUnavailable);
    }

    private static async Task<Ok<IReadOnlyList<SiloInfo>>> ListAsync(
        ClusterConnection cluster,
        [Description("Whether to include former members.")] bool includeDead = false,
        CancellationToken cancellationToken = default) =>
        TypedResults.Ok(await cluster.Client.Silos.ListAsync(includeDead, cancellationToken));

    private static async Task<Ok<ScalingAdvice>> AdviseScalingAsync(ClusterConnection cluster, CancellationToken cancellationToken) =>
        TypedResults.Ok(await cluster.Client.Silos.AdviseScalingAsync(cancellationToken));
}
