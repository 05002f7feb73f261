using Cluster.Data.Pipelines;
using Cluster.Silo.Security;
using Cluster.Silo.Tables;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>Checks before a stream starts that its caller may write its outputs, and that its results fit its tables.</summary>
internal sealed class TableOutputCheck(TableWrites writes, DeltaTables tables, WriteRules rules)
{
    private static readonly Type[] FileSinks = [typeof(TextOutput), typeof(TextFileOutput), typeof(CsvOutput<>), typeof(JsonOutput<>)];

    public async Task RunAsync(IEnumerable<object> sources, IEnumerable<object> sinks, CancellationToken cancellationToken)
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
            var write = await writes.BeginAsync(sink.Table, WriteMode.Append, $"{Guid.NewGuid():N}", null, cancellationToken);
            var log = tables.LogOf(write.Location);
            rules.Check(WriteRules.Caller, log.Store.Name, log.Root);
            var schema = TableRecords.SchemaFor(sink.GetType().GenericTypeArguments[0], sink.PartitionBy ?? [], write.Schema);
            if (write.Schema is null)
                Columns.ThrowIfAnyIsLeftOut(sink.GetType().GenericTypeArguments[0], hasDurations: false);

            _ = sink.Keys is null ? [] : TableRecords.KeysOf(sink.Keys, schema.Columns);
            if (sources.OfType<ITableRows>().Any(source => source.Table.Equals(sink.Table, StringComparison.OrdinalIgnoreCase)))
                throw new ClusterException($"The stream would read its own results from {sink.Table}. Write to another table.");
        }
    }
}
