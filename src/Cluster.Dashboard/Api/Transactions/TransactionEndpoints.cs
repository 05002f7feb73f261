using System.ComponentModel;
using Cluster.Dashboard.Live;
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
            .WithSummary("Attempts at transactions, the newest first; each silo remembers its last 1,000 until it ends");
        transactions.MapGet("/{name}", GetAsync)
            .WithName("GetTransaction")
            .WithSummary("What happened to an attempt at a transaction, where and when")
            .ProducesProblem(StatusCodes.Status404NotFound);
        transactions.MapPost("/{name}/resolve", ResolveAsync).WithName("ResolveTransaction")
            .WithSummary("Let the participants of an undecided transaction finish it now; forces no outcome")
            .ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status409Conflict);
        api.MapGet("/transaction-statistics", StatisticsAsync).WithTags("Transactions").WithName("GetTransactionStatistics")
            .WithSummary("Transaction statistics: commits, aborts by cause, latency, and how many are in doubt now")
            .ProducesProblem(StatusCodes.Status503ServiceUnavailable);
    }

    private static async Task<Ok<IReadOnlyList<TransactionSeen>>> ListAsync(
        ClusterConnection cluster,
        HttpResponse response,
        [Description("Only those in this state.")] TransactionState? state = null,
        [Description("Only those with this text in their name, or in that of a participant.")] string? search = null,
        [Description("Only those with this kind of participant.")] TransactionParticipantKind? kind = null,
        [Description("Only those that began at this time or later.")] DateTimeOffset? from = null,
        [Description("Only those that began before this time.")] DateTimeOffset? to = null,
        [Description("At most how many, 1 to 10,000. The Total-Count header has the total.")] int limit = 100,
        CancellationToken cancellationToken = default)
    {
        ListParameters.CheckLimit(limit, MaxListed);
        var filter = new TransactionFilter { Text = search, Kind = kind, State = state, From = from, To = to };
        var found = await cluster.Client.Transactions.FindAsync(filter, limit, cancellationToken);
        response.Headers[ListParameters.TotalCount] = ListParameters.Text(found.Total);
        if (found.SilentSilos.Count > 0)
        {
            response.Headers["Silent-Silos"] = string.Join(", ", found.SilentSilos.Select(Uri.EscapeDataString));
        }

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
                $"Transaction {name} is still running: its code decides whether it asks for a commit. Nothing was done.",
                statusCode: StatusCodes.Status409Conflict),
            _ => TypedResults.Problem(
                $"Transaction {name} is still undecided: it is decided as soon as a majority of silos is there.",
                statusCode: StatusCodes.Status409Conflict),
        };
    }

    private static async Task<Ok<TransactionFigures>> StatisticsAsync(ClusterConnection cluster, CancellationToken cancellationToken) =>
        TypedResults.Ok(TransactionFigures.From(await cluster.Client.Transactions.StatisticsAsync(cancellationToken)));

    private static ProblemHttpResult NotRemembered(string name) =>
        TypedResults.Problem(
            $"No silo remembers a transaction {name}. They remember the last 1,000 each.", statusCode: StatusCodes.Status404NotFound);
}
