using Cluster.Data.Pipelines;
using Cluster.Silo.Security;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Silo.Tables;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>
/// Checks before a stream starts that its caller may write its outputs, that its results fit its tables, and that it doubles no results.
/// Then claims its new keyed tables.
/// </summary>
internal sealed class TableOutputCheck(TableWrites writes, DeltaTables tables, WriteRules rules, KeyedTables keyed, CopyOwners owners)
{
    private static readonly Type[] FileSinks = [typeof(TextOutput), typeof(TextFileOutput), typeof(CsvOutput<>), typeof(JsonOutput<>)];

    /// <summary><paramref name="before"/> is the plan that the stream has had so far, or null for a new stream.</summary>
    public async Task RunAsync(StreamCode code, IConnections connections, StreamPlan plan, StreamPlan? before, CancellationToken stop)
    {
        var (own, sinks) = (new StreamOutput(plan.Name, 0, (before ?? plan).Life), code.Outputs.Select(output => output.Sink).ToList());
        await CheckAsync(code.Sources.Select(source => source.Source), sinks, own.Life, stop);

        // Only pushed inputs have names. Their events do not come again.
        if (before is null && plan.Of(PieceKind.Source).Any(source => source.Name is null))
            await ThrowIfRepeatsAsync(code, connections, plan.Name, stop);

        foreach (var sink in sinks)
        {
            var name = sink is SqlSink { Kind: SqlSinkKind.KeyedTable } rows ? rows.Name
                : sink is ITableOutput { Keys: not null } records ? records.Table
                : null;
            if (name is null || (before is not null && CopyOwners.HasKeyedTable(before, name)))
                continue;

            // CREATE STREAM has created its table.
            if (sink is ITableOutput output && (await writes.BeginAsOwnerAsync(name, stop)).Schema is null)
            {
                var schema = TableRecords.SchemaFor(sink.GetType().GenericTypeArguments[0], output.PartitionBy ?? [], null);
                await keyed.CreateAsync(name, schema, output.DeletionVectors, stop);
            }

            await keyed.ClaimAsync(name, own, "start", warning: "", stop);
        }
    }

    private static async Task ThrowIfRepeatsAsync(StreamCode code, IConnections connections, string stream, CancellationToken stop)
    {
        foreach (var (number, output) in code.Outputs.Index().Where(output => !output.Item.TakesDeadLetters))
        {
            await using var publisher = output.Open(connections, number);
            if (publisher.Sink is IRemembersResults sink && await sink.FindEarlierResultsAsync(stop) is { } place)
            {
                throw new ClusterException($"{place} has results of an earlier stream {stream}, and this one would read its sources from "
                    + "the beginning. Empty or remove it first. To add to those results, give this stream another name.");
            }
        }
    }

    private async Task CheckAsync(IEnumerable<object> sources, IEnumerable<object> sinks, Guid life, CancellationToken cancellationToken)
    {
        foreach (var sink in sinks)
        {
            var type = sink.GetType();
            if (Array.Exists(FileSinks, type.HasSameMetadataDefinitionAs))
                rules.CheckLocal(WriteRules.Caller);
            else if (type.HasSameMetadataDefinitionAs(typeof(RegisterOutput<>)))
                rules.CheckRegisters(WriteRules.Caller, (string)type.GetProperty(nameof(RegisterOutput<>.Prefix))!.GetValue(sink)!);

            var isCsv = type.HasSameMetadataDefinitionAs(typeof(CsvOutput<>));
            if (isCsv && !File.Exists((string)type.GetProperty(nameof(CsvOutput<>.Path))!.GetValue(sink)!))
                Columns.ThrowIfAnyIsLeftOut(type.GenericTypeArguments[0], hasDurations: true);
        }

        foreach (var sink in sinks.OfType<ITableOutput>())
        {
            var write = await writes.BeginAsOwnerAsync(sink.Table, cancellationToken);
            var log = tables.LogOf(write.Location);
            rules.Check(WriteRules.Caller, log.Store.Name, log.Root);
            if (await tables.FindAsync(log, cancellationToken) is { } table)
                await owners.ThrowIfOwnedAsync(write.Name, table, life, cancellationToken);

            var schema = TableRecords.SchemaFor(sink.GetType().GenericTypeArguments[0], sink.PartitionBy ?? [], write.Schema);
            if (write.Schema is null)
                Columns.ThrowIfAnyIsLeftOut(sink.GetType().GenericTypeArguments[0], hasDurations: false);

            _ = sink.Keys is null ? [] : TableRecords.KeysOf(sink.Keys, schema.Columns);
            if (sources.OfType<ITableRows>().Any(source => source.Table.Equals(sink.Table, StringComparison.OrdinalIgnoreCase)))
                throw new ClusterException($"The stream would read its own results from {sink.Table}. Write to another table.");
        }
    }
}
