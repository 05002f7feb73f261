using System.CommandLine;
using System.Globalization;
using Cluster.Cli.Json;
using Cluster.Sagas;
using Spectre.Console;

namespace Cluster.Cli.Sagas;

/// <summary><c>cluster saga list</c>.</summary>
internal sealed class SagaListCommand : CliCommand
{
    private readonly Option<int> _limit = new("--limit")
    {
        Description = "The maximum number of sagas to list, 1 to 1000.",
        HelpName = "N",
        DefaultValueFactory = _ => 20,
        CustomParser = IntegerParser.InRange("--limit", 1, 1000),
    };

    private readonly Option<bool> _attention = new("--attention") { Description = "Only sagas that need an operator's attention." };

    private readonly Option<string?> _search = new("--search")
    {
        Description = "Only sagas whose ID contains this text.",
        HelpName = "TEXT",
    };

    private readonly Option<string?> _kind = new("--kind")
    {
        Description = "Only sagas of this kind; see 'cluster saga kinds'.",
        HelpName = "KIND",
    };

    private readonly Option<string?> _state = new("--state")
    {
        Description = "Only sagas in this state.",
        HelpName = string.Join('|', States),
    };

    private readonly TimeOption _since = new("--since", "Only sagas started at or after this time: an age (15m, 2h, 7d) or a timestamp.");

    private readonly TimeOption _until = new("--until", "Only sagas started before this time.");

    public SagaListCommand() : base("list", "Lists sagas: unfinished ones first, then the newest.")
    {
        _state.AcceptOnlyFromAmong(States);
        Add(_limit);
        Add(_attention);
        Add(_search);
        Add(_kind);
        Add(_state);
        Add(_since);
        Add(_until);
    }

    public override IReadOnlyList<string> Examples =>
        ["cluster saga list", "cluster saga list --state compensated --since 24h", "cluster saga list --attention --json | jq -r '.[].id'"];

    private static string[] States => [.. Enum.GetNames<SagaState>().Select(name => name.ToLowerInvariant())];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var limit = context.Arguments.GetValue(_limit);
        var filter = new SagaFilter
        {
            Text = context.Arguments.GetValue(_search),
            Kind = context.Arguments.GetValue(_kind),
            State = context.Arguments.GetValue(_state) is { } state ? Enum.Parse<SagaState>(state, ignoreCase: true) : null,
            NeedsAttention = context.Arguments.GetValue(_attention),
            From = _since.Of(context),
            To = _until.Of(context),
        };
        await using var connection = await context.ConnectAsync(cancellationToken);
        var found = await connection.Client.Sagas.FindAsync(filter, limit, cancellationToken);
        if (context.Json)
        {
            context.WriteDocument(found.Sagas, CliJson.Documents.IReadOnlyListSagaStatus);
        }
        else if (found.Sagas.Count == 0)
        {
            context.WriteLine(filter == new SagaFilter() ? "No saga yet."
                : filter == new SagaFilter { NeedsAttention = true } ? "No saga needs attention."
                : "No saga matches.");
        }
        else
        {
            Write(context, found.Sagas);
        }

        if (found.Total > found.Sagas.Count)
        {
            context.WriteNote(
                $"Showing {found.Sagas.Count:N0} of {found.Total:N0}. Raise --limit or filter with --search, --kind, --state or --since.");
        }
        else if (found.EndedSince is { } since)
        {
            context.WriteNote(
                $"Sagas that ended before {since.UtcDateTime:yyyy-MM-dd HH:mm} UTC may be missing from this list; "
                + "'cluster saga show ID' still shows them.");
        }

        return ExitCode.Ok;
    }

    private static void Write(CommandContext context, IReadOnlyList<SagaStatus> sagas)
    {
        var table = PlainTable.Create("SAGA", "KIND", "STATE", "STARTED (UTC)", "TOOK", "AT");
        var now = context.Terminal.Time.GetUtcNow();
        foreach (var saga in sagas)
        {
            table.AddTexts(
                KeyText.Display(saga.Id, 60),
                saga.Kind,
                saga.State.ToString(),
                saga.StartedAt.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture),
                Duration.Format((saga.EndedAt ?? now) - saga.StartedAt),
                SagaText.Cell(SagaText.At(saga), 60));
        }

        context.Terminal.OutputConsole().Write(table);
    }
}
