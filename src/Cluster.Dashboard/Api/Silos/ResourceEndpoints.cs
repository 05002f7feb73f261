using System.ComponentModel;
using Cluster.Dashboard.Access;
using Cluster.Dashboard.Live;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Cluster.Dashboard.Api;

/// <summary>The HTTP endpoints for the AppHost's resources. <see cref="ProblemHandler"/> reports errors.</summary>
internal static class ResourceEndpoints
{
    public static void MapResources(this IEndpointRouteBuilder api)
    {
        var resources = api.MapGroup("/resources").WithTags("Resources")
            .ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status503ServiceUnavailable);

        resources.MapGet("/", ListAsync).WithName("ListResources").WithSummary("List the resources");
        resources.MapGet("/{name}/logs", Logs).WithName("ReadLogs").WithSummary("Read a resource's log, one JSON object per line")
            .Produces<LogLine>(StatusCodes.Status200OK, NdJson<LogLine>.ContentType);
        resources.MapPost("/{name}/start", StartAsync).WithName("StartResource").WithSummary("Start a stopped resource")
            .ProducesProblem(StatusCodes.Status409Conflict);
        resources.MapPost("/{name}/stop", StopAsync).WithName("StopResource").WithSummary("Stop a resource; a silo drains first")
            .ProducesProblem(StatusCodes.Status409Conflict);
        resources.MapPost("/{name}/restart", RestartAsync).WithName("RestartResource").WithSummary("Restart a resource")
            .ProducesProblem(StatusCodes.Status409Conflict);
        resources.MapPut("/{group}/replicas", ScaleAsync).WithName("ScaleGroup").WithSummary("Scale a group; removed silos drain first")
            .ProducesProblem(StatusCodes.Status400BadRequest).ProducesProblem(StatusCodes.Status409Conflict);
    }

    private static async Task<Ok<IReadOnlyList<ResourceStatus>>> ListAsync(
        LocalEngine engine, UserView view, CancellationToken cancellationToken) =>
        TypedResults.Ok<IReadOnlyList<ResourceStatus>>([.. (await Control(engine).GetResourcesAsync(cancellationToken)).Select(view.Of)]);

    private static NdJson<LogLine> Logs(
        [Description("The resource or group.")] string name,
        LocalEngine engine,
        [Description("The number of recent lines to return.")] int tail = 200,
        [Description("Whether to keep streaming new lines.")] bool follow = false,
        CancellationToken cancellationToken = default) =>
        new(Control(engine).GetLogsAsync(name, tail, follow, cancellationToken));

    private static async Task<NoContent> StartAsync(
        [Description("The resource.")] string name, IfMatch ifMatch, LocalEngine engine, CancellationToken cancellationToken)
    {
        await Control(engine).ActAsync(name, "start", ifMatch.ETag, cancellationToken);
        return TypedResults.NoContent();
    }

    private static async Task<NoContent> StopAsync(
        [Description("The resource.")] string name, IfMatch ifMatch, LocalEngine engine, CancellationToken cancellationToken)
    {
        await Control(engine).ActAsync(name, "stop", ifMatch.ETag, cancellationToken);
        return TypedResults.NoContent();
    }

    private static async Task<NoContent> RestartAsync(
        [Description("The resource.")] string name, IfMatch ifMatch, LocalEngine engine, CancellationToken cancellationToken)
    {
        await Control(engine).ActAsync(name, "restart", ifMatch.ETag, cancellationToken);
        return TypedResults.NoContent();
    }

    private static async Task<Accepted<IReadOnlyList<ResourceStatus>>> ScaleAsync(
        [Description("The group, such as silo.")] string group,
        ReplicaCount replicas,
        IfMatch ifMatch,
        LocalEngine engine,
        CancellationToken cancellationToken) =>
        TypedResults.Accepted((string?)null, await Control(engine).ScaleAsync(group, replicas.Count, ifMatch.ETag, cancellationToken));

    private static ControlClient Control(LocalEngine engine) => engine.Control ?? throw new NotManagedHereException();
}
