using System.ComponentModel;
using System.Text.Json;
using Cluster.Dashboard.Access;
using Cluster.Dashboard.Live;
using Cluster.Sagas;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Cluster.Dashboard.Api;

/// <summary>The HTTP endpoints for sagas. <see cref="ProblemHandler"/> reports errors.</summary>
internal static class SagaEndpoints
{
    private const int MaxListed = 1000;
    private const string DefaultUser = "http";

    public static void MapSagas(this IEndpointRouteBuilder api)
    {
        var sagas = api.MapGroup("/sagas").WithTags("Sagas").ProducesProblem(StatusCodes.Status503ServiceUnavailable);

        sagas.MapGet("/", ListAsync).WithName("ListSagas").WithSummary("List sagas: active ones first, then the newest")
            .ProducesProblem(StatusCodes.Status400BadRequest);
        sagas.MapGet("/kinds", ListKindsAsync).WithName("ListSagaKinds").WithSummary("List the registered kinds of saga");
        sagas.MapPost("/", StartAsync).WithName("StartSaga").WithSummary("Start a saga; if the ID exists, nothing is started")
            .ProducesProblem(StatusCodes.Status400BadRequest);
        sagas.MapBulk("Retry", all => all.RetryAsync);
        sagas.MapBulk("Cancel", all => all.CancelAsync);
        sagas.MapBulk("Terminate", all => all.TerminateAsync);

        var saga = sagas.MapGroup("/{id}").ProducesProblem(StatusCodes.Status404NotFound);
        saga.MapGet("/", GetAsync).WithName("GetSaga").WithSummary("Get a saga's steps, state and audit trail");
        saga.MapGet("/history", GetHistoryAsync).WithName("GetSagaHistory")
            .WithSummary("Get a saga's history: input, output, errors, attempts and times");
        saga.MapGet("/watch", Watch).WithName("WatchSaga").WithSummary("Watch a saga until it ends, one JSON object per line")
            .Produces<SagaStatus>(StatusCodes.Status200OK, NdJson<SagaStatus>.ContentType);
        saga.MapPost("/retry", RetryAsync).WithName("RetrySaga").WithSummary("Retry the waiting steps now")
            .ProducesProblem(StatusCodes.Status400BadRequest).ProducesProblem(StatusCodes.Status409Conflict);
        saga.MapPost("/skip", SkipAsync).WithName("SkipSagaStep").WithSummary("Mark a step, or its compensation, as done")
            .ProducesProblem(StatusCodes.Status400BadRequest).ProducesProblem(StatusCodes.Status409Conflict);
        saga.MapPost("/cancel", CancelAsync).WithName("CancelSaga").WithSummary("Cancel a saga and compensate the steps that may have run")
            .ProducesProblem(StatusCodes.Status400BadRequest).ProducesProblem(StatusCodes.Status409Conflict);
        saga.MapPost("/signal", SignalAsync).WithName("SignalSaga").WithSummary("Send a saga a signal; duplicates are ignored")
            .ProducesProblem(StatusCodes.Status400BadRequest).ProducesProblem(StatusCodes.Status409Conflict);
        saga.MapPost("/terminate", TerminateAsync).WithName("TerminateSaga")
            .WithSummary("End a saga without compensation; the response lists the steps that stay done")
            .ProducesProblem(StatusCodes.Status400BadRequest).ProducesProblem(StatusCodes.Status409Conflict);
    }

    private static void MapBulk(
        this RouteGroupBuilder sagas, string action,
        Func<ClusterSagas, Func<SagaFilter, string, string?, CancellationToken, Task<SagaBulkResult>>> select) => sagas
        .MapPost($"/{action.ToLowerInvariant()}", (MendSagas request, IfMatch ifMatch, HttpContext context, ClusterConnection cluster) =>
            select(cluster.Client.Sagas.IfMatch(ifMatch.ETag))(
                request.Filter, request.Reason, AccessUsers.NameOf(context.User, request.By, DefaultUser), context.RequestAborted))
        .WithName($"{action}Sagas").WithSummary($"{action} all unfinished sagas that match a filter")
        .ProducesProblem(StatusCodes.Status400BadRequest);

    private static async Task<Ok<IReadOnlyList<SagaStatus>>> ListAsync(
        ClusterConnection cluster,
        HttpResponse response,
        [Description("Only sagas whose ID contains this text.")] string? search = null,
        [Description("Only sagas of this kind, see /api/sagas/kinds.")] string? kind = null,
        [Description("Only sagas in this state.")] SagaState? state = null,
        [Description("Only sagas that need an operator's attention.")] bool attention = false,
        [Description("Only sagas that were started at this time or later.")] DateTimeOffset? from = null,
        [Description("Only sagas that were started before this time.")] DateTimeOffset? to = null,
        [Description("The maximum number of results, 1 to 1,000. The Total-Count header has the total.")] int limit = 100,
        CancellationToken cancellationToken = default)
    {
        ListParameters.CheckLimit(limit, MaxListed);
        var filter = new SagaFilter { Text = search, Kind = kind, State = state, NeedsAttention = attention, From = from, To = to };
        var found = await cluster.Client.Sagas.FindAsync(filter, limit, cancellationToken);
        response.Headers[ListParameters.TotalCount] = ListParameters.Text(found.Total);
        if (found.EndedSince is { } endedSince)
            response.Headers["Ended-Since"] = endedSince.UtcDateTime.ToString("O");

        return TypedResults.Ok(found.Sagas);
    }

    private static async Task<Ok<IReadOnlyList<SagaKind>>> ListKindsAsync(ClusterConnection cluster, CancellationToken cancellationToken) =>
        TypedResults.Ok(await cluster.Client.Sagas.ListKindsAsync(cancellationToken));

    private static async Task<Accepted<SagaAccepted>> StartAsync(
        StartSaga request, ClusterConnection cluster, CancellationToken cancellationToken)
    {
        if (string.IsNullOrEmpty(request.Kind))
            throw new ArgumentException("kind is missing: it names the saga, see /api/sagas/kinds.");

        var state = request.State.ValueKind == JsonValueKind.Undefined ? "{}" : request.State.GetRawText();
        var saga = await cluster.Client.Sagas.StartFromJsonAsync(
            request.Kind, request.Id ?? Guid.CreateVersion7().ToString("N"), state, cancellationToken);
        return TypedResults.Accepted($"{Urls.Api}/sagas/{Uri.EscapeDataString(saga.Id)}", new SagaAccepted(saga.Id, saga.IsNew));
    }

    private static async Task<Ok<SagaStatus>> GetAsync(
        [Description("The saga.")] string id, ClusterConnection cluster, CancellationToken cancellationToken) =>
        TypedResults.Ok(await cluster.Client.Sagas.Get(id).GetStatusAsync(cancellationToken));

    private static async Task<Ok<IReadOnlyList<SagaStepRun>>> GetHistoryAsync(
        [Description("The saga.")] string id, ClusterConnection cluster, CancellationToken cancellationToken) =>
        TypedResults.Ok(await cluster.Client.Sagas.Get(id).GetHistoryAsync(cancellationToken));

    private static NdJson<SagaStatus> Watch(
        [Description("The saga.")] string id, ClusterConnection cluster, CancellationToken cancellationToken) =>
        new(cluster.Client.Sagas.Get(id).WatchAsync(cancellationToken));

    private static async Task<NoContent> RetryAsync(
        [Description("The saga.")] string id, MendSaga request, IfMatch ifMatch, HttpContext context, ClusterConnection cluster,
        CancellationToken cancellationToken)
    {
        await cluster.Client.Sagas.Get(id).IfMatch(ifMatch.ETag)
            .RetryAsync(request.Reason, request.Step, AccessUsers.NameOf(context.User, request.By, DefaultUser), cancellationToken);
        return TypedResults.NoContent();
    }

    private static async Task<NoContent> SkipAsync(
        [Description("The saga.")] string id, MendSaga request, IfMatch ifMatch, HttpContext context, ClusterConnection cluster,
        CancellationToken cancellationToken)
    {
        var step = request.Step ?? throw new ArgumentException("step is missing: it names the step to skip.");
        await cluster.Client.Sagas.Get(id).IfMatch(ifMatch.ETag)
            .SkipAsync(step, request.Reason, AccessUsers.NameOf(context.User, request.By, DefaultUser), cancellationToken);
        return TypedResults.NoContent();
    }

    private static async Task<NoContent> SignalAsync(
        [Description("The saga.")] string id,
        SignalSaga request,
        IfMatch ifMatch,
        HttpContext context,
        ClusterConnection cluster,
        CancellationToken cancellationToken)
    {
        var payload = request.Payload.ValueKind == JsonValueKind.Undefined ? "null" : request.Payload.GetRawText();
        var by = AccessUsers.NameOf(context.User, request.By, DefaultUser);
        await cluster.Client.Sagas.Get(id).IfMatch(ifMatch.ETag).SignalFromJsonAsync(request.Name, payload, by, cancellationToken);
        return TypedResults.NoContent();
    }

    private static async Task<Ok<SagaStatus>> TerminateAsync(
        [Description("The saga.")] string id,
        MendSaga request,
        IfMatch ifMatch,
        HttpContext context,
        ClusterConnection cluster,
        CancellationToken cancellationToken)
    {
        if (request.Step is not null)
            throw new ArgumentException("terminate ends the whole saga and takes no step. To end one step, skip it.");

        var saga = cluster.Client.Sagas.Get(id).IfMatch(ifMatch.ETag);
        await saga.TerminateAsync(request.Reason, AccessUsers.NameOf(context.User, request.By, DefaultUser), cancellationToken);
        return TypedResults.Ok(await saga.GetStatusAsync(cancellationToken));
    }

    private static async Task<NoContent> CancelAsync(
        [Description("The saga.")] string id, MendSaga request, IfMatch ifMatch, HttpContext context, ClusterConnection cluster,
        CancellationToken cancellationToken)
    {
        await cluster.Client.Sagas.Get(id).IfMatch(ifMatch.ETag)
            .CancelAsync(request.Reason, AccessUsers.NameOf(context.User, request.By, DefaultUser), cancellationToken);
        return TypedResults.NoContent();
    }
}
