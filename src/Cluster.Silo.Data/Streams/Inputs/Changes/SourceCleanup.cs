using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Streams;
using Cluster.Streams.Protocol;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>Deletes the data of each <see cref="IOwningSource"/>. Uses only the plan, because the code may no longer load.</summary>
internal sealed partial class SourceCleanup(StreamServices services, IConfiguration configuration, ILogger<SourceCleanup> logger)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(15);
    private static readonly Type[] SlotSources = [typeof(PostgresChanges<>), typeof(PostgresTables), typeof(PostgresTables<>)];

    public static bool HasSlot(StreamPiece source) =>
        source.Title.Split(' ') is [_, nameof(PostgresChanges<>) or nameof(PostgresTables), ..];

    /// <summary>The databases in which a stream may have slots.</summary>
    public static IEnumerable<string> DatabasesOf(StreamPlan plan) => DatabasesOf(PipelinePlan.Read(plan.Pipeline).Root).Distinct();

    /// <summary>Cleans up after the sources that the next plan lacks. Logs and returns what an operator has to do, if anything.</summary>
    public async Task<string?> RunAsync(StreamPlan plan, StreamPlan? next, CancellationToken cancellationToken)
    {
        List<Task<string?>> drops = [];
        var kept = next?.Of(PieceKind.Source).Select(source => source.Slot) ?? [];
        foreach (var source in plan.Of(PieceKind.Source).ExceptBy(kept, source => source.Slot))
        {
            switch (source.Title.Split(' '))
            {
                case [_, nameof(ViewChanges<>), ..]:
                    await new ViewJournal(services.Documents(plan.Name, cancellationToken), plan, source).DeleteAsync();
                    break;
                case var _ when HasSlot(source):
                    drops.Add(DropAsync(plan, ChangeSlot.NameOf(plan, source)));
                    break;
            }
        }

        return string.Join(' ', (await Task.WhenAll(drops)).OfType<string>()) is { Length: > 0 } left ? left : null;
    }

    private static IEnumerable<string> DatabasesOf(PlanNode node) =>
        node.Inputs.Count == 0 && node.Types.Any(type => SlotSources.Any(source => source.FullName == type.Name))
            ? [JsonSerializer.Deserialize<PostgresChanges<object>>(node.Settings!)!.Database]
            : node.Inputs.SelectMany(DatabasesOf);

    private async Task<string?> DropAsync(StreamPlan plan, string slot)
    {
        string? left = null;
        using var limit = new CancellationTokenSource(Limit, services.Time);
        foreach (var database in DatabasesOf(plan))
        {
            try
            {
                await new ChangeSlot(PostgresTable.ConnectionString(configuration, database), slot, services.Time).DropAsync(limit.Token);
            }
            catch (Exception e)
            {
                // Report instead of throwing, so that a database that no longer exists cannot block the stream's deletion.
                left = $"A replication slot may remain and fill PostgreSQL's disk ({e.Message}). "
                    + $"Run there: DROP PUBLICATION IF EXISTS {slot}; SELECT pg_drop_replication_slot('{slot}');";
                SlotLeft(logger, plan.Name, left);
            }
        }

        return left;
    }

    [LoggerMessage(1, LogLevel.Error, "Stream {Stream}: {Problem}")]
    private static partial void SlotLeft(ILogger logger, string stream, string problem);
}
