using System.ComponentModel;
using Cluster.Dashboard.Access;
using Cluster.Dashboard.Live;
using Cluster.Locks;
using Cluster.Shared;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Cluster.Dashboard.Api;

/// <summary>The HTTP endpoints for locks. <see cref="ProblemHandler"/> reports errors.</summary>
internal static class LockEndpoints
{
    private const int MaxListed = 10_000;
    private const string Path = Urls.Api + "/locks/";
    private const string NameIs = "The lock, percent-encoded: a slash in a name is %2F.";
    private const string SemaphoreIs = "Selects the semaphore with this name instead of the lock.";

    public static void MapLocks(this IEndpointRouteBuilder api)
    {
        var locks = api.MapGroup("/locks").WithTags("Locks").ProducesProblem(StatusCodes.Status503ServiceUnavailable);

        locks.MapGet("/", ListAsync).WithName("ListLocks").WithSummary("List the locks and semaphores in use, by name")
            .ProducesProblem(StatusCodes.Status400BadRequest);
        locks.MapGet("/breaks", BreaksAsync).WithName("ListBrokenLocks")
            .WithSummary("List the audit trail of broken locks, oldest first");
        locks.MapGet("/{name}", GetAsync).WithName("GetLock").WithSummary("Get a lock's holders and waiters")
            .ProducesProblem(StatusCodes.Status400BadRequest).ProducesProblem(StatusCodes.Status404NotFound);
        locks.MapPost("/{name}/break", BreakAsync)
            .WithName("BreakLock")
            .WithSummary("Break a lock, and record it in the audit trail")
            .ProducesProblem(StatusCodes.Status400BadRequest).ProducesProblem(StatusCodes.Status409Conflict);

        var held = locks.MapGroup("/{name}")
            .ProducesProblem(StatusCodes.Status400BadRequest).ProducesProblem(StatusCodes.Status504GatewayTimeout);
        held.MapPost("/acquire", AcquireAsync).WithName("AcquireLock").WithSummary("Acquire an exclusive lock, with its fencing token")
            .ProducesProblem(StatusCodes.Status409Conflict);
        held.MapPost("/acquire-shared", AcquireSharedAsync).WithName("AcquireSharedLock").WithSummary("Acquire a lock for reading")
            .ProducesProblem(StatusCodes.Status409Conflict);
        held.MapPost("/acquire-permits", AcquirePermitsAsync).WithName("AcquirePermits").WithSummary("Acquire permits of a semaphore")
            .ProducesProblem(StatusCodes.Status409Conflict);
        held.MapPost("/renew", RenewAsync).WithName("RenewLock").WithSummary("Renew the lease of a lock; 409 means that it is lost")
            .ProducesProblem(StatusCodes.Status409Conflict);
        held.MapPost("/release", ReleaseAsync).WithName("ReleaseLock").WithSummary("Release a lock");
    }

    private static Task<Results<Ok<LockHeld>, ProblemHttpResult>> AcquireAsync(
        [Description(NameIs)] string name, AcquireLock? request, HttpContext context, ClusterConnection cluster) =>
        LeaseAsync(context.NameAfter(Path, name), LockMode.Exclusive, request ?? new(), context, cluster);

    private static Task<Results<Ok<LockHeld>, ProblemHttpResult>> AcquireSharedAsync(
        [Description(NameIs)] string name, AcquireLock? request, HttpContext context, ClusterConnection cluster) =>
        LeaseAsync(context.NameAfter(Path, name), LockMode.Shared, request ?? new(), context, cluster);

    private static Task<Results<Ok<LockHeld>, ProblemHttpResult>> AcquirePermitsAsync(
        [Description(NameIs)] string name, AcquirePermits request, HttpContext context, ClusterConnection cluster) =>
        LeaseAsync(context.NameAfter(Path, name), LockMode.Permits, request, context, cluster);

    private static async Task<Results<Ok<LockHeld>, ProblemHttpResult>> LeaseAsync(
        string name, LockMode mode, AcquireLock request, HttpContext context, ClusterConnection cluster)
    {
        var owner = AccessUsers.NameOf(context.User, request.Owner, $"HTTP API, {context.Connection.RemoteIpAddress}");
        return await cluster.Client.Locks.TryAcquireLeaseAsync(request.For(name, mode, owner), context.RequestAborted) is { } lease
            ? TypedResults.Ok(LockHeld.From(name, lease))
            : TypedResults.Problem(
                $"The lock {name} was not granted within {request.WaitSeconds} s. Retry, or raise waitSeconds.",
                statusCode: StatusCodes.Status409Conflict);
    }

    private static async Task<Results<Ok<LockHeld>, ProblemHttpResult>> RenewAsync(
        [Description(NameIs)] string name,
        HeldLease request,
        HttpContext context,
        ClusterConnection cluster,
        CancellationToken cancellationToken)
    {
        name = context.NameAfter(Path, name);
        return await cluster.Client.Locks.RenewLeaseAsync(name, request.Lease, cancellationToken) is { } lease
            ? TypedResults.Ok(LockHeld.From(name, lease))
            : TypedResults.Problem(
                $"The lock {name} is not held under this lease: it expired, or was released or broken. "
                + "Stop the work that it guards, and acquire it again.",
                statusCode: StatusCodes.Status409Conflict);
    }

    private static async Task<Ok<LockReleased>> ReleaseAsync(
        [Description(NameIs)] string name,
        HeldLease request,
        HttpContext context,
        ClusterConnection cluster,
        CancellationToken cancellationToken)
    {
        var released = await cluster.Client.Locks.ReleaseLeaseAsync(context.NameAfter(Path, name), request.Lease, cancellationToken);
        return TypedResults.Ok(new LockReleased(released));
    }

    private static async Task<Ok<IReadOnlyList<LockInUse>>> ListAsync(
        ClusterConnection cluster,
        [Description("Only locks whose names start with this.")] string prefix = "",
        [Description("The maximum number of results, 1 to 10,000.")] int limit = 1000,
        [Description("Only locks with this text in their name, or in the process or owner of a holder or waiter.")] string? search = null,
        [Description("Only semaphores (true) or only locks (false).")] bool? semaphore = null,
        [Description("Only locks with waiters (true) or without waiters (false).")] bool? contended = null,
        CancellationToken cancellationToken = default)
    {
        ListParameters.CheckLimit(limit, MaxListed);
        var filter = new LockFilter { Prefix = prefix, Text = search, IsSemaphore = semaphore, IsWaitedFor = contended };
        var found = await cluster.Client.Locks.FindAsync(filter, limit, cancellationToken);
        return TypedResults.Ok<IReadOnlyList<LockInUse>>([.. found.Locks.Select(LockInUse.From)]);
    }

    private static async Task<Ok<IReadOnlyList<BrokenLock>>> BreaksAsync(ClusterConnection cluster, CancellationToken cancellationToken) =>
        TypedResults.Ok<IReadOnlyList<BrokenLock>>(
            [.. (await cluster.Client.Locks.BreaksAsync(cancellationToken)).Select(BrokenLock.From)]);

    private static async Task<Results<Ok<LockInUse>, ProblemHttpResult>> GetAsync(
        [Description(NameIs)] string name,
        HttpContext context,
        ClusterConnection cluster,
        [Description(SemaphoreIs)] bool semaphore = false,
        CancellationToken cancellationToken = default)
    {
        name = context.NameAfter(Path, name);
        return await cluster.Client.Locks.DescribeAsync(name, semaphore, cancellationToken) is { } status
            ? TypedResults.Ok(LockInUse.From(status))
            : TypedResults.Problem($"The lock {name} has no holder or waiter.", statusCode: StatusCodes.Status404NotFound);
    }

    private static async Task<Results<Ok<BrokenLock>, ProblemHttpResult>> BreakAsync(
        [Description(NameIs)] string name,
        BreakLock request,
        IfMatch ifMatch,
        HttpContext context,
        ClusterConnection cluster,
        LockWatch watch,
        [Description(SemaphoreIs)] bool semaphore = false,
        CancellationToken cancellationToken = default)
    {
        if (string.IsNullOrWhiteSpace(request.Reason))
            throw new ArgumentException("reason is empty; the audit trail requires one.");

        name = context.NameAfter(Path, name);
        var by = AccessUsers.NameOf(context.User, request.By, $"HTTP API, {context.Connection.RemoteIpAddress}");
        var broken = await cluster.Client.Locks.IfMatch(ifMatch.ETag).BreakAsync(name, request.Reason, by, semaphore, cancellationToken);
        watch.Refresh();
        return broken is not null
            ? TypedResults.Ok(BrokenLock.From(broken))
            : TypedResults.Problem($"The lock {name} has no holder; nothing was broken.", statusCode: StatusCodes.Status409Conflict);
    }
}
