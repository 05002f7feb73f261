using System.Globalization;
using Cluster.Cli.Json;
using Cluster.Sagas;

namespace Cluster.Cli.Sagas;

/// <summary><c>cluster saga list</c>.</summary>
internal sealed class SagaListCommand : CliCommand
{
    private readonly IntegerOption _limit = new(
        "--limit", "N", min: 1, max: 1000, byDefault: 20, "The maximum number of sagas to list, 1 to 1000.");

    private readonly SagaFilterOptions _filter = new();

    public SagaListCommand() : base("list", "Lists sagas: unfinished ones first, then the newest.")
    {
        Add(_limit);
        _filter.AddTo(this);
    }

    public override IReadOnlyList<string> Examples =>
        ["cluster saga list", "cluster saga list --state compensated --since 24h", "cluster saga list --attention --json | jq -r '.[].id'"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var limit = context.Arguments.GetValue(_limit);
        var filter = _filter.Of(context);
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
