using System.ComponentModel;
using Cluster.Dashboard.Live;
using Cluster.Schedules;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Cluster.Dashboard.Api;

/// <summary>The HTTP endpoints for schedules. <see cref="ProblemHandler"/> reports errors.</summary>
internal static class ScheduleEndpoints
{
    private const string NameIs = "The schedule's name.";

    public static void MapSchedules(this IEndpointRouteBuilder api)
    {
        var schedules = api.MapGroup("/schedules").WithTags("Schedules").ProducesProblem(StatusCodes.Status503ServiceUnavailable);
        schedules.MapGet("/", ListAsync).WithName("ListSchedules").WithSummary("List the schedules by name, with their recent runs");
        var schedule = schedules.MapGroup("/{name}").ProducesProblem(StatusCodes.Status400BadRequest);
        schedule.MapPut("/", SetAsync).WithName("SetSchedule")
            .WithSummary("Create a schedule of SQL statements, or replace its whole definition");
        var existing = schedule.MapGroup("").ProducesProblem(StatusCodes.Status404NotFound);
        existing.MapGet("/", GetAsync).WithName("GetSchedule").WithSummary("Get a schedule with its recent runs");
        existing.MapPost("/trigger", TriggerAsync).WithName("TriggerSchedule").WithSummary("Add a run, and do not wait for it");
        existing.MapDelete("/", DeleteAsync).WithName("DeleteSchedule").WithSummary("Delete a schedule");
    }

    private static Task<IReadOnlyList<ScheduleStatus>> ListAsync(ClusterConnection cluster, CancellationToken cancellationToken) =>
        cluster.Client.Schedules.ListAsync(cancellationToken);

    private static async Task<Results<Ok<ScheduleStatus>, ProblemHttpResult>> GetAsync(
        [Description(NameIs)] string name, ClusterConnection cluster, CancellationToken cancellationToken) =>
        await FindAsync(name, cluster, cancellationToken) is { } status ? TypedResults.Ok(status) : NotFound(name);

    private static async Task<Results<Ok<ScheduleStatus>, ProblemHttpResult>> SetAsync(
        [Description(NameIs)] string name, SetSchedule request, IfMatch ifMatch, ClusterConnection cluster, LocalEngine engine,
        CancellationToken cancellationToken)
    {
        await cluster.Client.Schedules.IfMatch(ifMatch.ETag)
            .SetWithFolderAsync(request.ToDefinition(name), engine.Folder, cancellationToken);
        return await GetAsync(name, cluster, cancellationToken);
    }

    private static async Task<Results<Ok<ScheduleRun>, ProblemHttpResult>> TriggerAsync(
        [Description(NameIs)] string name,
        [Description("A past tick to repeat. By default, $tick is the present time.")] DateTimeOffset? tick,
        IfMatch ifMatch,
        ClusterConnection cluster,
        CancellationToken cancellationToken)
    {
        if (await FindAsync(name, cluster, cancellationToken) is null)
            return NotFound(name);

        var schedules = cluster.Client.Schedules.IfMatch(ifMatch.ETag);
        return TypedResults.Ok(tick is { } named
            ? await schedules.TriggerAsync(name, named, cancellationToken)
            : await schedules.TriggerAsync(name, cancellationToken));
    }

    private static async Task<Results<NoContent, ProblemHttpResult>> DeleteAsync(
        [Description(NameIs)] string name, IfMatch ifMatch, ClusterConnection cluster, CancellationToken cancellationToken)
    {
        if (await FindAsync(name, cluster, cancellationToken) is null)
            return NotFound(name);

        await cluster.Client.Schedules.IfMatch(ifMatch.ETag).DeleteAsync(name, cancellationToken);
        return TypedResults.NoContent();
    }

    private static async Task<ScheduleStatus?> FindAsync(string name, ClusterConnection cluster, CancellationToken cancellationToken) =>
        (await ListAsync(cluster, cancellationToken)).FirstOrDefault(status => status.Definition.Name == name);

    private static ProblemHttpResult NotFound(string name) =>
        TypedResults.Problem(ClusterSchedules.Unknown(name).Message, statusCode: StatusCodes.Status404NotFound);
}
