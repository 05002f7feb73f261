using System.ComponentModel;
using Cluster.Dashboard.Live;
using Cluster.Shared;
using Cluster.Transactions;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Cluster.Dashboard.Api;

/// <summary>The HTTP endpoints for transactions. <see cref="ProblemHandler"/> reports errors.</summary>
internal static class TransactionEndpoints
{
    private const int MaxListed = 10_000;
    private const string NameIs = "The attempt's name, as shown in the list, in exceptions and by the CLI.";

    public static void MapTransactions(this IEndpointRouteBuilder api)
    {
        var transactions = api.MapGroup("/transactions").WithTags("Transactions")
            .ProducesProblem(StatusCodes.Status400BadRequest).ProducesProblem(StatusCodes.Status503ServiceUnavailable);

        transactions.MapGet("/", ListAsync).WithName("ListTransactions")
            .WithSummary("List transaction attempts, newest first; each silo keeps its last 1,000 in memory");
        transactions.MapGet("/{name}", GetAsync)
            .WithName("GetTransaction")
            .WithSummary("Get a transaction attempt and its events")
            .ProducesProblem(StatusCodes.Status404NotFound);
        transactions.MapPost("/{name}/resolve", ResolveAsync).WithName("ResolveTransaction")
            .WithSummary("Resolve an in-doubt transaction now, without forcing an outcome")
            .ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status409Conflict);
        api.MapGet("/transaction-statistics", StatisticsAsync).WithTags("Transactions").WithName("GetTransactionStatistics")
            .WithSummary("Get transaction statistics: commits, aborts by cause, latency, and how many are in doubt now")
            .ProducesProblem(StatusCodes.Status503ServiceUnavailable);
    }

    private static async Task<Ok<IReadOnlyList<TransactionSeen>>> ListAsync(
        ClusterConnection cluster,
        HttpResponse response,
        [Description("Only attempts in this state.")] TransactionState? state = null,
        [Description("Only attempts with this text in their name, or in that of a participant.")] string? search = null,
        [Description("Only attempts with this kind of participant.")] TransactionParticipantKind? kind = null,
        [Description("Only attempts that began at this time or later.")] DateTimeOffset? from = null,
        [Description("Only attempts that began before this time.")] DateTimeOffset? to = null,
        [Description("The maximum number of results, 1 to 10,000. The Total-Count header has the total.")] int limit = 100,
        CancellationToken cancellationToken = default)
    {
        ListParameters.CheckLimit(limit, MaxListed);
        var filter = new TransactionFilter { Text = search, Kind = kind, State = state, From = from, To = to };
        var found = await cluster.Client.Transactions.FindAsync(filter, limit, cancellationToken);
        response.Headers[ListParameters.TotalCount] = ListParameters.Text(found.Total);
        if (found.SilentSilos.Count > 0)
            response.Headers["Silent-Silos"] = string.Join(", ", found.SilentSilos.Select(Uri.EscapeDataString));

        return TypedResults.Ok<IReadOnlyList<TransactionSeen>>([.. found.Transactions.Select(TransactionSeen.From)]);
    }

    private static async Task<Results<Ok<TransactionSeen>, ProblemHttpResult>> GetAsync(
        [Description(NameIs)] string name, ClusterConnection cluster, CancellationToken cancellationToken) =>
        await cluster.Client.Transactions.DescribeAsync(name, cancellationToken) is { } status
            ? TypedResults.Ok(TransactionSeen.From(status))
            : NotRemembered(name);

    private static async Task<Results<Ok<TransactionSeen>, ProblemHttpResult>> ResolveAsync(
        [Description(NameIs)] string name, ClusterConnection cluster, TransactionWatch watch, CancellationToken cancellationToken)
    {
        var status = await cluster.Client.Transactions.FinishAsync(name, cancellationToken: cancellationToken);
        watch.Refresh();
        return status switch
        {
            null => NotRemembered(name),
            { IsDecided: true } => TypedResults.Ok(TransactionSeen.From(status)),
            { State: TransactionState.Active } => TypedResults.Problem(
                $"Transaction {name} is still running and has not requested a commit. Nothing was changed.",
                statusCode: StatusCodes.Status409Conflict),
            _ => TypedResults.Problem(
                $"Transaction {name} is in doubt until a quorum is available.",
                statusCode: StatusCodes.Status409Conflict),
        };
    }

    private static async Task<Ok<TransactionFigures>> StatisticsAsync(ClusterConnection cluster, CancellationToken cancellationToken) =>
        TypedResults.Ok(TransactionFigures.From(await cluster.Client.Transactions.StatisticsAsync(cancellationToken)));

    private static ProblemHttpResult NotRemembered(string name) =>
        TypedResults.Problem(
            $"Transaction {name} was not found. Each silo keeps its last 1,000.", statusCode: StatusCodes.Status404NotFound);
}
