using System.ComponentModel;
using Cluster.Dashboard.Access;
using Cluster.Dashboard.Live;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Cluster.Dashboard.Api;

/// <summary>The HTTP endpoints for jobs. <see cref="ProblemHandler"/> reports errors.</summary>
internal static class JobEndpoints
{
    private const int MaxListed = 1000;

    public static void MapJobs(this IEndpointRouteBuilder api)
    {
        var jobs = api.MapGroup("/jobs").WithTags("Jobs").ProducesProblem(StatusCodes.Status503ServiceUnavailable);

        jobs.MapGet("/", ListAsync)
            .WithName("ListJobs")
            .WithSummary("List recent jobs, newest first, without their partitions")
            .ProducesProblem(StatusCodes.Status400BadRequest);
        jobs.MapPost("/wordcount", StartWordCountAsync).WithName("StartWordCount").WithSummary("Start a word count")
            .ProducesProblem(StatusCodes.Status400BadRequest);
        jobs.MapPost("/mapreduce", StartMapReduceAsync)
            .WithName("StartMapReduce")
            .WithSummary("Start a job with your own mapper and reducer")
            .ProducesProblem(StatusCodes.Status400BadRequest);

        var job = jobs.MapGroup("/{id}").ProducesProblem(StatusCodes.Status404NotFound);
        job.MapGet("/", GetAsync).WithName("GetJob").WithSummary("Get a job with its stages and partitions");
        job.MapGet("/watch", Watch).WithName("WatchJob").WithSummary("Watch a job until it ends, one JSON object per line")
            .Produces<JobStatus>(StatusCodes.Status200OK, NdJson<JobStatus>.ContentType);
        job.MapGet("/result", GetResultAsync).WithName("GetResult").WithSummary("Get the result of a successful job")
            .ProducesProblem(StatusCodes.Status409Conflict);
        job.MapPost("/rerun", RerunAsync)
            .WithName("RerunJob")
            .WithSummary("Run a job again with the same arguments, as a new job; a result file is replaced")
            .ProducesProblem(StatusCodes.Status409Conflict);
        job.MapPost("/cancel", CancelAsync).WithName("CancelJob").WithSummary("Cancel a job, unless it has ended");
    }

    private static async Task<Ok<IReadOnlyList<JobStatus>>> ListAsync(
        ClusterConnection cluster,
        UserView view,
        [Description("The maximum number of results, 1 to 1,000.")] int limit = 100,
        [Description("Only jobs with this text in their id, kind, inputs, output or error.")] string? search = null,
        [Description("Only jobs in this state; Planning and Running both mean those that have not ended.")] JobState? state = null,
        [Description("Only jobs of this kind: WordCount, or the full name of a mapper.")] string? kind = null,
        [Description("Only jobs that were accepted at this time or later.")] DateTimeOffset? from = null,
        [Description("Only jobs that were accepted before this time.")] DateTimeOffset? to = null,
        CancellationToken cancellationToken = default)
    {
        ListParameters.CheckLimit(limit, MaxListed);
        var filter = new JobFilter { Text = search, State = state, Kind = kind, From = from, To = to };
        return TypedResults.Ok((await view.FindJobsAsync(cluster.Client.Data, filter, limit, cancellationToken)).Jobs);
    }

    private static Task<Accepted<JobAccepted>> StartWordCountAsync(
        StartWordCount request, ClusterConnection cluster, JobWatch watch, CancellationToken cancellationToken) =>
        StartAsync(request.ToOptions(), cluster, watch, cancellationToken);

    private static Task<Accepted<JobAccepted>> StartMapReduceAsync(
        StartMapReduce request, ClusterConnection cluster, JobWatch watch, CancellationToken cancellationToken) =>
        StartAsync(request.ToOptions(), cluster, watch, cancellationToken);

    private static async Task<Accepted<JobAccepted>> StartAsync(
        JobOptions options, ClusterConnection cluster, JobWatch watch, CancellationToken cancellationToken)
    {
        if (await cluster.Client.Data.CheckAsync(options, cancellationToken) is { } problem)
            throw new ArgumentException(problem.Message);

        return await AcceptAsync(options, cluster, watch, cancellationToken);
    }

    private static async Task<Results<Accepted<JobAccepted>, ProblemHttpResult>> RerunAsync(
        [Description("The job.")] string id, ClusterConnection cluster, JobWatch watch, CancellationToken cancellationToken)
    {
        var options = await cluster.Client.Data.Get(id).GetOptionsAsync(cancellationToken);
        return await cluster.Client.Data.CheckAsync(options, cancellationToken) is { } problem
            ? Conflict($"Job {id} cannot run again now: {problem.Message}")
            : await AcceptAsync(options, cluster, watch, cancellationToken);
    }

    private static async Task<Accepted<JobAccepted>> AcceptAsync(
        JobOptions options, ClusterConnection cluster, JobWatch watch, CancellationToken cancellationToken)
    {
        var job = await cluster.Client.Data.StartAsync(options, cancellationToken);
        watch.Refresh();
        return TypedResults.Accepted($"{Urls.Api}/jobs/{Uri.EscapeDataString(job.Id)}", new JobAccepted(job.Id));
    }

    private static async Task<Ok<JobStatus>> GetAsync(
        [Description("The job.")] string id, ClusterConnection cluster, UserView view, CancellationToken cancellationToken) =>
        TypedResults.Ok(view.Of(await cluster.Client.Data.Get(id).GetStatusAsync(cancellationToken)));

    private static NdJson<JobStatus> Watch(
        [Description("The job.")] string id, ClusterConnection cluster, UserView view, CancellationToken cancellationToken) =>
        new(cluster.Client.Data.Get(id).WatchAsync(cancellationToken).Select(job => view.Of(job)));

    private static async Task<Results<Ok<JobResult>, ProblemHttpResult>> GetResultAsync(
        [Description("The job.")] string id, ClusterConnection cluster, CancellationToken cancellationToken)
    {
        var status = await cluster.Client.Data.Get(id).GetStatusAsync(cancellationToken);
        return status switch
        {
            { Result: { } result } => TypedResults.Ok(result),
            { IsFinal: false } =>
                Conflict($"Job {id} is still {status.State.ToString().ToLowerInvariant()}. Follow it at {Urls.Api}/jobs/{id}/watch."),
            { State: JobState.Cancelled } => Conflict($"Job {id} was cancelled and has no result."),
            _ => Conflict($"Job {id} failed and has no result: {status.Error}"),
        };
    }

    private static async Task<NoContent> CancelAsync(
        [Description("The job.")] string id, ClusterConnection cluster, JobWatch watch, CancellationToken cancellationToken)
    {
        await cluster.Client.Data.Get(id).CancelAsync(cancellationToken);
        watch.Refresh();
        return TypedResults.NoContent();
    }

    private static ProblemHttpResult Conflict(string detail) => TypedResults.Problem(detail, statusCode: StatusCodes.Status409Conflict);
}
