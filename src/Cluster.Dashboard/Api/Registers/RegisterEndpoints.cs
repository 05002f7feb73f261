using System.ComponentModel;
using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using Cluster.Dashboard.Live;
using Cluster.Registers;
using Cluster.Shared;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.Extensions.Primitives;

namespace Cluster.Dashboard.Api;

/// <summary>The HTTP endpoints for registers, which read any type and write strings. <see cref="ProblemHandler"/> reports errors.</summary>
internal static partial class RegisterEndpoints
{
    public const string SessionHeader = "Register-Session";
    public const string LevelHeader = "Register-Level";

    private const int MaxListed = 10_000;
    private const string Path = Urls.Api + "/registers/";
    private const string NameIs = "The register, percent-encoded: a slash in a name is %2F.";

    private const string LevelIs =
        "The consistency level: strong (the default), bounded:SECONDS, session, eventual, weak or replicas:READ,WRITE. "
        + "The Register-Level header does the same.";

    public static void MapRegisters(this IEndpointRouteBuilder api)
    {
        var registers = api.MapGroup("/registers").WithTags("Registers")
            .ProducesProblem(StatusCodes.Status400BadRequest).ProducesProblem(StatusCodes.Status503ServiceUnavailable);

        registers.MapGet("/", ListAsync).WithName("ListRegisters")
            .WithSummary("List registers by name, with their replicas");
        registers.MapGet("/{name}", ReadAsync).WithName("ReadRegister").WithSummary("Read a register; its version is the ETag")
            .ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status409Conflict);
        registers.MapPut("/{name}", WriteAsync).WithName("WriteRegister")
            .WithSummary(
                "Write a register; with If-Match only over that version, with If-None-Match: * only if it is absent (compare-and-set)")
            .ProducesProblem(StatusCodes.Status412PreconditionFailed).ProducesProblem(StatusCodes.Status504GatewayTimeout);
        registers.MapDelete("/{name}", DeleteAsync).WithName("DeleteRegister")
            .WithSummary("Delete a register; with If-Match only at that version (compare-and-delete). The deletion has a version, too")
            .ProducesProblem(StatusCodes.Status412PreconditionFailed).ProducesProblem(StatusCodes.Status504GatewayTimeout);
        registers.MapGet("/{name}/watch", Watch).WithName("WatchRegister")
            .WithSummary(
                "Watch a register's value as server-sent events; Last-Event-ID resumes after that version")
            .Produces<RegisterRead>(StatusCodes.Status200OK, "text/event-stream");
        registers.MapGet("/{name}/replicas", ReplicasAsync)
            .WithName("DescribeRegister")
            .WithSummary("Get a register's replicas and their states")
            .ProducesProblem(StatusCodes.Status404NotFound);

        MapDiscovery(api, registers);
        api.MapGet("/register-statistics", StatisticsAsync).WithTags("Registers").WithName("GetRegisterStatistics")
            .WithSummary("Get each consistency level's latency and staleness since the silos started")
            .ProducesProblem(StatusCodes.Status503ServiceUnavailable);
        api.MapPost("/register-drill", StartDrillAsync).WithTags("Registers").WithName("StartRegisterDrill")
            .WithSummary("Simulate a temporary network partition for registers, and report how operations fare on both sides")
            .ProducesProblem(StatusCodes.Status400BadRequest)
            .ProducesProblem(StatusCodes.Status409Conflict)
            .ProducesProblem(StatusCodes.Status503ServiceUnavailable);
        api.MapGet("/register-drill", GetDrillAsync).WithTags("Registers").WithName("GetRegisterDrill")
            .WithSummary("Get the progress of the last drill")
            .ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status503ServiceUnavailable);
    }

    private static async Task<Ok<IReadOnlyList<RegisterInUse>>> ListAsync(
        ClusterConnection cluster,
        [Description("Only registers whose names start with this.")] string prefix = "",
        [Description("The maximum number of results, 1 to 10,000.")] int limit = 1000,
        CancellationToken cancellationToken = default)
    {
        ListParameters.CheckLimit(limit, MaxListed);
        var registers = await cluster.Client.Registers.ListAsync(prefix, limit, cancellationToken);
        return TypedResults.Ok<IReadOnlyList<RegisterInUse>>([.. registers.Select(RegisterInUse.From)]);
    }

    private static async Task<Results<Ok<RegisterRead>, StatusCodeHttpResult, ProblemHttpResult>> ReadAsync(
        [Description(NameIs)] string name, HttpContext context, ClusterConnection cluster, [Description(LevelIs)] string? level = null,
        CancellationToken cancellationToken = default)
    {
        name = context.NameAfter(Path, name);
        var operation = Operation(context, level);
        var read = await cluster.Client.Registers.Get<AnyValue>(name).ReadAsync(operation.Level, cancellationToken);
        Answer(context, read.Version, operation.Session);
        if (!read.Exists)
        {
            return TypedResults.Problem(
                $"Register {name} is absent.",
                statusCode: StatusCodes.Status404NotFound,
                extensions: new Dictionary<string, object?> { ["register"] = RegisterRead.From(name, read, operation.Session) });
        }

        return context.Request.Headers.IfNoneMatch == ETag(read.Version)
            ? TypedResults.StatusCode(StatusCodes.Status304NotModified)
            : TypedResults.Ok(RegisterRead.From(name, read, operation.Session));
    }

    private static async Task<Results<Ok<RegisterWritten>, ProblemHttpResult>> WriteAsync(
        [Description(NameIs)] string name, WriteRegister request, HttpContext context, ClusterConnection cluster,
        [Description(LevelIs)] string? level = null, CancellationToken cancellationToken = default)
    {
        name = context.NameAfter(Path, name);
        var operation = Operation(context, level);
        var register = cluster.Client.Registers.Get<string?>(name);
        if (Expected(context) is not { } expected)
        {
            var written = await register.WriteAsync(request.Value, operation.Level, request.TimeToLive, cancellationToken);
            Answer(context, written.Version, operation.Session);
            return TypedResults.Ok(RegisterWritten.From(name, written, operation.Session));
        }

        RequireStrong(operation.Level);
        return Compared(context, name, await register.CompareAndSetAsync(expected, request.Value, request.TimeToLive, cancellationToken));
    }

    private static async Task<Results<Ok<RegisterWritten>, ProblemHttpResult>> DeleteAsync(
        [Description(NameIs)] string name, HttpContext context, ClusterConnection cluster, [Description(LevelIs)] string? level = null,
        CancellationToken cancellationToken = default)
    {
        name = context.NameAfter(Path, name);
        var operation = Operation(context, level);
        var register = cluster.Client.Registers.Get<AnyValue>(name);
        if (Expected(context) is { } expected)
        {
            RequireStrong(operation.Level);
            return Compared(context, name, await register.CompareAndDeleteAsync(expected, cancellationToken));
        }

        var deleted = await register.DeleteAsync(operation.Level, cancellationToken);
        Answer(context, deleted.Version, operation.Session);
        return TypedResults.Ok(RegisterWritten.From(name, deleted, operation.Session));
    }

    private static void RequireStrong(ConsistencyLevel level)
    {
        if (level.Kind != ConsistencyKind.Strong)
        {
            throw new ArgumentException(
                $"If-Match and If-None-Match ask for a compare-and-set, which is strong; the level is {level}. Omit one of them.");
        }
    }

    private static Results<Ok<RegisterWritten>, ProblemHttpResult> Compared<T>(
        HttpContext context, string name, CompareAndSetResult<T> result)
    {
        Answer(context, result.Current.Version, null);
        return result.Succeeded
            ? TypedResults.Ok(new RegisterWritten(name, result.Current.Version.ToString(), result.Current.Replica))
            : TypedResults.Problem(
                $"Nothing was written: {name} {(result.Current.Exists ? "has" : "is absent, at")} version {result.Current.Version}.",
                statusCode: StatusCodes.Status412PreconditionFailed);
    }

    private static ServerSentEventsResult<RegisterRead> Watch(
        [Description(NameIs)] string name,
        HttpContext context,
        ClusterConnection cluster,
        [Description("Start after this version; the Last-Event-ID header does the same.")] string? after = null,
        CancellationToken cancellationToken = default)
    {
        var known = (after ?? context.Request.Headers["Last-Event-ID"].ToString()) is { Length: > 0 } version
            ? Version(version)
            : (RegisterVersion?)null;
        return TypedResults.ServerSentEvents(
            WatchAsync(cluster.Client.Registers.Get<AnyValue>(context.NameAfter(Path, name)), known, cancellationToken));
    }

    private static async IAsyncEnumerable<SseItem<RegisterRead>> WatchAsync(
        Register<AnyValue> register, RegisterVersion? after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var values = register.WatchAsync(after, cancellationToken).GetAsyncEnumerator(cancellationToken);
        while (await NextAsync(values, cancellationToken))
        {
            yield return new SseItem<RegisterRead>(RegisterRead.From(register.Name, values.Current))
            {
                EventId = values.Current.Version.ToString(),
            };
        }
    }

    /// <summary>Treats a client disconnect as the normal end of a watch.</summary>
    private static async ValueTask<bool> NextAsync<T>(IAsyncEnumerator<T> values, CancellationToken cancellationToken)
    {
        try
        {
            return await values.MoveNextAsync();
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    private static async Task<Results<Ok<RegisterInUse>, ProblemHttpResult>> ReplicasAsync(
        [Description(NameIs)] string name,
        HttpContext context,
        ClusterConnection cluster,
        [Description("The register's type.")] RegisterType type = RegisterType.Value,
        CancellationToken cancellationToken = default)
    {
        name = context.NameAfter(Path, name);
        return await cluster.Client.Registers.DescribeAsync(name, type, cancellationToken) is { } status
            ? TypedResults.Ok(RegisterInUse.From(status))
            : TypedResults.Problem($"No replica has a register {name} of type {type}.", statusCode: StatusCodes.Status404NotFound);
    }

    private static async Task<Ok<RegisterFigures>> StatisticsAsync(ClusterConnection cluster, CancellationToken cancellationToken) =>
        TypedResults.Ok(RegisterFigures.From(await cluster.Client.Registers.StatisticsAsync(cancellationToken)));

    private static async Task<Accepted> StartDrillAsync(StartDrill request, ClusterConnection cluster, CancellationToken cancellationToken)
    {
        await cluster.Client.Registers.StartPartitionDrillAsync(request.CutOff, TimeSpan.FromSeconds(request.Seconds), cancellationToken);
        return TypedResults.Accepted(Urls.Api + "/register-drill");
    }

    private static async Task<Results<Ok<DrillReport>, ProblemHttpResult>> GetDrillAsync(
        ClusterConnection cluster,
        [Description("The number of samples to skip.")] int samplesFrom = 0,
        CancellationToken cancellationToken = default) =>
        await cluster.Client.Registers.PartitionDrillAsync(samplesFrom, cancellationToken) is { } drill
            ? TypedResults.Ok(DrillReport.From(drill))
            : TypedResults.Problem("No drill has run, or the silo that ran it has stopped.", statusCode: StatusCodes.Status404NotFound);

    private static (ConsistencyLevel Level, RegisterSession? Session) Operation(HttpContext context, string? level)
    {
        var session = context.Request.Headers[SessionHeader] is [{ Length: > 0 } token] ? Session(token) : null;
        var text = level ?? context.Request.Headers[LevelHeader].ToString();
        return RegisterLevels.Parse(text.Length == 0 && session is not null ? RegisterLevels.Session : text, session);
    }

    private static RegisterSession Session(string token)
    {
        try
        {
            return RegisterSession.Parse(token);
        }
        catch (FormatException e)
        {
            throw new ArgumentException(
                $"The header {SessionHeader} is not a session token: "
                    + $"{e.Message} Send the value from an earlier response, or omit the header to begin a session.",
                e);
        }
    }

    /// <summary>Returns the version that a compare-and-set expects, or null for an unconditional request.</summary>
    private static RegisterVersion? Expected(HttpContext context) =>
        (context.Request.Headers.IfMatch, context.Request.Headers.IfNoneMatch) switch
        {
            ({ Count: 0 }, { Count: 0 }) => null,
            ({ Count: 0 }, ["*"]) => RegisterVersion.None,
            ([{ Length: > 2 } tag], { Count: 0 }) when tag[0] == '"' && tag[^1] == '"' => Version(tag[1..^1]),
            ([{ } tag], { Count: 0 }) => throw new ArgumentException(
                $"""If-Match is {tag}; it takes one version in quotes, as in a response's ETag, such as "0.0.12"."""),
            _ => throw new ArgumentException(
                """A write takes If-Match with one version in quotes, such as "0.0.12", or If-None-Match: *, and not both."""),
        };

    private static RegisterVersion Version(string text)
    {
        try
        {
            return RegisterVersion.Parse(text);
        }
        catch (FormatException e)
        {
            throw new ArgumentException(e.Message, e);
        }
    }

    private static void Answer(HttpContext context, RegisterVersion version, RegisterSession? session)
    {
        if (version != RegisterVersion.None)
            context.Response.Headers.ETag = ETag(version);

        if (session is not null)
            context.Response.Headers[SessionHeader] = session.ToString();
    }

    private static StringValues ETag(RegisterVersion version) => $"\"{version}\"";
}
