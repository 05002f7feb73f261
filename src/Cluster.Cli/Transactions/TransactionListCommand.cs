using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Shared;
using Cluster.Transactions;

namespace Cluster.Cli.Transactions;

/// <summary><c>cluster tx list</c>: active and recently finished transactions.</summary>
internal sealed class TransactionListCommand : CliCommand
{
    private readonly EnumOption<TransactionState> _state = new("--state", "Only transactions in this state.");

    private readonly Option<string?> _search = new("--search")
    {
        Description = "Only transactions with this text in their name or in the name of a participating grain, register or lock.",
        HelpName = "TEXT",
    };

    private readonly EnumOption<TransactionParticipantKind> _kind = new("--kind", "Only transactions with a participant of this kind.");

    private readonly TimeOption _since =
        new("--since", "Only transactions started at or after this time: an age (15m, 2h) or a timestamp.");

    private readonly TimeOption _until = new("--until", "Only transactions started before this time.");

    private readonly IntegerOption _limit = new(
        "--limit", "N", min: 1, max: 10_000, byDefault: 50, "The maximum number of attempts to list, 1 to 10000. Default: 50.");

    public TransactionListCommand()
        : base("list", "Lists transaction attempts, newest first. Each silo keeps its last 1,000 until it exits.")
    {
        Add(_state);
        Add(_search);
        Add(_kind);
        Add(_since);
        Add(_until);
        Add(_limit);
    }

    public override IReadOnlyList<string> Examples =>
        [
            "cluster tx list --state prepared",
            "cluster tx list --search orders/ --since 10m",
            "cluster tx list --json | jq '.[] | select(.state == \"Aborted\").cause'",
        ];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var limit = context.Arguments.GetValue(_limit);
        var filter = new TransactionFilter
        {
            Text = context.Arguments.GetValue(_search),
            Kind = _kind.Of(context),
            State = _state.Of(context),
            From = _since.Of(context),
            To = _until.Of(context),
        };
        await using var connection = await context.ConnectAsync(cancellationToken);
        var found = await connection.Client.Transactions.FindAsync(filter, limit, cancellationToken);
        if (context.Json)
        {
            context.WriteDocument(
                [.. found.Transactions.Select(TransactionSeen.From)], CliJson.Documents.IReadOnlyListTransactionSeen);
        }
        else if (found.Transactions.Count == 0)
        {
            context.WriteLine(
                $"The silos have recorded no {(filter == new TransactionFilter() ? "" : "such ")}transaction. "
                + $"Each keeps its last 1,000 until it exits.");
        }
        else
        {
            var table = PlainTable.Create("TRANSACTION", "STATE", "STARTED", "TOOK", "TOUCHED");
            foreach (var status in found.Transactions)
            {
                table.AddTexts(
                    status.Name,
                    TransactionText.State(status),
                    TransactionText.Time(status.StartedAt),
                    status.IsDecided ? Duration.Format(TransactionText.Took(status)) : "-",
                    TransactionText.Touched(status));
            }

            context.Terminal.OutputConsole().Write(table);
        }

        if (found.Total > found.Transactions.Count)
        {
            context.WriteNote(
                $"Showing {found.Transactions.Count:N0} of {found.Total:N0}. "
                + "Raise --limit or filter with --search, --kind, --state or --since.");
        }

        if (found.SilentSilos.Count > 0)
            context.WriteNote($"No response from {string.Join(", ", found.SilentSilos)}. Transactions recorded only there are missing.");

        return ExitCode.Ok;
    }
}
