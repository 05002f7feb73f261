using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Shared;
using Cluster.Transactions;

namespace Cluster.Cli.Transactions;

/// <summary><c>cluster tx list</c>: active and recently finished transactions.</summary>
internal sealed class TransactionListCommand : CliCommand
{
    private readonly Option<string?> _state = new("--state")
    {
        Description = "Only transactions in this state.",
        HelpName = string.Join('|', Names<TransactionState>()),
    };

    private readonly Option<string?> _search = new("--search")
    {
        Description = "Only transactions with this text in their name or in the name of a participating grain, register or lock.",
        HelpName = "TEXT",
    };

    private readonly Option<string?> _kind = new("--kind")
    {
        Description = "Only transactions with a participant of this kind.",
        HelpName = string.Join('|', Names<TransactionParticipantKind>()),
    };

    private readonly TimeOption _since =
        new("--since", "Only transactions started at or after this time: an age (15m, 2h) or a timestamp.");

    private readonly TimeOption _until = new("--until", "Only transactions started before this time.");

    private readonly Option<int> _limit = new("--limit")
    {
        Description = "The maximum number of attempts to list, 1 to 10000. Default: 50.",
        HelpName = "N",
        DefaultValueFactory = _ => 50,
        CustomParser = IntegerParser.InRange("--limit", 1, 10_000),
    };

    public TransactionListCommand()
        : base("list", "Lists transaction attempts, newest first. Each silo keeps its last 1,000 until it exits.")
    {
        _state.AcceptOnlyFromAmong(Names<TransactionState>());
        _kind.AcceptOnlyFromAmong(Names<TransactionParticipantKind>());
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
            Kind = Parse<TransactionParticipantKind>(context.Arguments.GetValue(_kind)),
            State = Parse<TransactionState>(context.Arguments.GetValue(_state)),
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

    private static string[] Names<T>()
        where T : struct, Enum => [.. Enum.GetNames<T>().Select(name => name.ToLowerInvariant())];

    private static T? Parse<T>(string? name)
        where T : struct, Enum => name is null ? null : Enum.Parse<T>(name, ignoreCase: true);
}
