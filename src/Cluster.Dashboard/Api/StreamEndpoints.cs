using System.ComponentModel;
using System.Text.Json;
using Cluster.Dashboard.Access;
using Cluster.Dashboard.Live;
using Cluster.Streams;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Cluster.Dashboard.Api;

/// <summary>The HTTP endpoints for streams. <see cref="ProblemHandler"/> reports errors.</summary>
internal static class StreamEndpoints
{
    private const string NameIs = "The stream's name.";

    public static void MapStreams(this IEndpointRouteBuilder api)
    {
        var streams = api.MapGroup("/streams").WithTags("Streams").ProducesProblem(StatusCodes.Status503ServiceUnavailable);

        streams.MapGet("/", ListAsync).WithName("ListStreams")
            .WithSummary("List the streams by name");
        var stream = streams.MapGroup("/{name}").ProducesProblem(StatusCodes.Status400BadRequest)
            .ProducesProblem(StatusCodes.Status404NotFound);
        stream.MapGet("/", GetAsync).WithName("GetStream").WithSummary("Get a stream's progress, and what blocks it");
        stream.MapPost("/stop", StopAsync).WithName("StopStream")
            .WithSummary("Stop a stream after it publishes what it has read; a restart resumes from there");
        stream.MapPost("/skip", SkipAsync).WithName("SkipEvent").WithSummary("Skip the bad event that blocks a stream")
            .ProducesProblem(StatusCodes.Status409Conflict);
        stream.MapPost("/rewind", RewindAsync).WithName("RewindStream")
            .WithSummary("Set a stream's event time back; no event is read again");
        stream.MapPost("/events", PushAsync)
            .WithName("PushEvents")
            .WithSummary("Send a stream an event or an array of events; returns when they are on the disks of two silos")
            .ProducesProblem(StatusCodes.Status504GatewayTimeout);
    }

    private static async Task<NoContent> PushAsync(
        [Description(NameIs)] string name,
        [Description("The input's name, when the stream has several.")] string? input,
        JsonElement events,
        ClusterConnection cluster,
        CancellationToken cancellationToken)
    {
        await cluster.Client.Streams.Get(name).PushAsync(
            events.ValueKind == JsonValueKind.Array ? events.EnumerateArray().AsEnumerable() : [events], input, cancellationToken);
        return TypedResults.NoContent();
    }

    private static async Task<Results<Ok<DeadLetter>, ProblemHttpResult>> SkipAsync(
        [Description(NameIs)] string name, IfMatch ifMatch, ClusterConnection cluster, CancellationToken cancellationToken)
    {
        var stream = cluster.Client.Streams.Get(name).IfMatch(ifMatch.ETag);
        try
        {
            return TypedResults.Ok(await stream.SkipAsync(cancellationToken));
        }
        catch (InvalidOperationException e)
        {
            return TypedResults.Problem(e.Message, statusCode: StatusCodes.Status409Conflict);
        }
    }

    private static async Task<Ok<StreamStatus>> RewindAsync(
        [Description(NameIs)] string name,
        [Description("Windows that end after this time take events again. By default, now.")] DateTimeOffset? to,
        IfMatch ifMatch,
        ClusterConnection cluster,
        TimeProvider time,
        CancellationToken cancellationToken)
    {
        var stream = cluster.Client.Streams.Get(name).IfMatch(ifMatch.ETag);
        await stream.RewindAsync(to ?? time.GetUtcNow(), cancellationToken);
        return TypedResults.Ok(await stream.GetStatusAsync(cancellationToken));
    }

    private static async Task<Ok<IReadOnlyList<StreamStatus>>> ListAsync(
        ClusterConnection cluster, UserView view, CancellationToken cancellationToken) =>
        TypedResults.Ok<IReadOnlyList<StreamStatus>>([.. (await cluster.Client.Streams.ListAsync(cancellationToken)).Select(view.Of)]);

    private static async Task<Ok<StreamStatus>> GetAsync(
        [Description(NameIs)] string name, ClusterConnection cluster, UserView view, CancellationToken cancellationToken) =>
            TypedResults.Ok(view.Of(await cluster.Client.Streams.Get(name).GetStatusAsync(cancellationToken)));

    private static async Task<Ok<StreamStatus>> StopAsync(
        [Description(NameIs)] string name, IfMatch ifMatch, ClusterConnection cluster, CancellationToken cancellationToken)
    {
        var stream = cluster.Client.Streams.Get(name).IfMatch(ifMatch.ETag);
        await stream.StopAsync(cancellationToken);
        return TypedResults.Ok(await stream.GetStatusAsync(cancellationToken));
    }
}
