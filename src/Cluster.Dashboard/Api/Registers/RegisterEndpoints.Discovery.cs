using System.ComponentModel;
using System.Net.ServerSentEvents;
using Cluster.Dashboard.Live;
using Cluster.Registers;
using Cluster.Shared;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Cluster.Dashboard.Api;

/// <content>Leases, which live in their registers so that any dashboard can continue them, and watches of a prefix.</content>
internal static partial class RegisterEndpoints
{
    private const string LeaseIs = "The ID returned when the lease was created.";

    private static void MapDiscovery(IEndpointRouteBuilder api, RouteGroupBuilder registers)
    {
        registers.MapPost("/{name}/lease", LeaseAsync).WithName("LeaseRegister")
            .WithSummary("Write a register that expires unless its lease is renewed; with If-None-Match: * only if it is absent")
            .ProducesProblem(StatusCodes.Status412PreconditionFailed).ProducesProblem(StatusCodes.Status504GatewayTimeout);
        registers.MapPut("/{name}/lease/{lease}", RenewAsync).WithName("RenewRegisterLease").WithSummary("Renew a register's lease")
            .ProducesProblem(StatusCodes.Status410Gone).ProducesProblem(StatusCodes.Status504GatewayTimeout);
        registers.MapDelete("/{name}/lease/{lease}", ReleaseAsync).WithName("EndRegisterLease")
            .WithSummary("Delete a register if the lease still owns it")
            .ProducesProblem(StatusCodes.Status410Gone).ProducesProblem(StatusCodes.Status504GatewayTimeout);
        api.MapGet("/register-watch", WatchPrefixAsync).WithTags("Registers").WithName("WatchRegisterPrefix")
            .WithSummary("Watch a prefix: its registers, a Listed event, and then each change, as server-sent events")
            .Produces<RegisterEvent>(StatusCodes.Status200OK, "text/event-stream")
            .ProducesProblem(StatusCodes.Status400BadRequest).ProducesProblem(StatusCodes.Status503ServiceUnavailable);
    }

    private static async Task<Results<Ok<RegisterLeased>, ProblemHttpResult>> LeaseAsync(
        [Description(NameIs)] string name, LeaseRegister request, HttpContext context, ClusterConnection cluster, CancellationToken cancel)
    {
        name = context.NameAfter(Path, name);
        var lease = cluster.Client.Registers.CreateManualLease(request.Duration);
        if (Expected(context) is not { } expected)
            await lease.WriteAsync(name, request.Value, cancel);
        else if (expected != RegisterVersion.None)
            throw new ArgumentException("A lease takes no If-Match. Leave it out, or send If-None-Match: * to expect an absent register.");
        else if (!await lease.TryWriteAsync(name, request.Value, cancel))
            return TypedResults.Problem($"Nothing was written: {name} exists.", statusCode: StatusCodes.Status412PreconditionFailed);

        return TypedResults.Ok(RegisterLeased.From(name, lease));
    }

    private static async Task<Results<Ok<RegisterLeased>, ProblemHttpResult>> RenewAsync(
        [Description(NameIs)] string name,
        [Description(LeaseIs)] string lease,
        HttpContext context,
        ClusterConnection cluster,
        CancellationToken cancellationToken)
    {
        name = context.NameAfter(Path, name);
        var held = cluster.Client.Registers.GetManualLease(lease);
        return await held.RenewAsync(name, cancellationToken) ? TypedResults.Ok(RegisterLeased.From(name, held)) : Gone(name, lease);
    }

    private static async Task<Results<NoContent, ProblemHttpResult>> ReleaseAsync(
        [Description(NameIs)] string name,
        [Description(LeaseIs)] string lease,
        HttpContext context,
        ClusterConnection cluster,
        CancellationToken cancellationToken)
    {
        name = context.NameAfter(Path, name);
        var held = cluster.Client.Registers.GetManualLease(lease);
        return await held.DeleteAsync(name, cancellationToken) ? TypedResults.NoContent() : Gone(name, lease);
    }

    private static ProblemHttpResult Gone(string name, string lease) => TypedResults.Problem(
        $"Lease {lease} does not have {name}: the register has expired, or was overwritten or deleted. Nothing was changed.",
        statusCode: StatusCodes.Status410Gone);

    private static async Task<ServerSentEventsResult<RegisterEvent>> WatchPrefixAsync(
        HttpContext context,
        ClusterConnection cluster,
        [Description("The prefix of the names; all registers by default.")] string prefix = "",
        CancellationToken cancellationToken = default)
    {
        var changes = cluster.Client.Registers.WatchPrefixAsync<AnyValue>(prefix, cancellationToken: cancellationToken)
            .GetAsyncEnumerator(cancellationToken);
        context.Response.RegisterForDisposeAsync(changes);

        // The first event comes before the status is sent, so that a cluster without a majority is a 503.
        var hasNext = await NextAsync(changes, cancellationToken);
        return TypedResults.ServerSentEvents(EventsAsync());

        async IAsyncEnumerable<SseItem<RegisterEvent>> EventsAsync()
        {
            for (; hasNext; hasNext = await NextAsync(changes, cancellationToken))
                yield return new SseItem<RegisterEvent>(RegisterEvent.From(changes.Current));
        }
    }
}
