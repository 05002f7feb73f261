using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Silo.Files;
using Cluster.Silo.Streams.Outputs;
using Cluster.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Sql.Sinks;

/// <summary>Creates a SQL stream's sink on top of the sinks that all streams use.</summary>
internal static class SqlSinks
{
    public static IKeyedSink<string> Create(SqlSink sink, StreamOutput output, IServiceProvider services)
    {
        var key = Array.FindIndex(sink.Columns, column => sink.Keys.Contains(column.Name));
        return sink.Kind switch
        {
            SqlSinkKind.Json => new RowSink<string>(StreamConnectors.Create(new TextOutput(sink.Name), output, services), sink, row => row),
            SqlSinkKind.Csv => OfValues(ActivatorUtilities.CreateInstance<CsvRowSink>(services, sink, output)),
            SqlSinkKind.Table => OfValues(ActivatorUtilities.CreateInstance<TableSink<string?[]>>(
                services, new TableOutput<string?[]>(sink.Name, sink.PartitionBy), output, TableFields.Of(sink.Columns, declares: true))),
            SqlSinkKind.KeyedTable => OfValues(ActivatorUtilities.CreateInstance<TableSink<string?[]>>(
                services, new KeyedTableOutput<string?[]>(sink.Name, sink.Keys, sink.PartitionBy), output, TableFields.Of(sink.Columns))),
            SqlSinkKind.Postgres => OfValues(Postgres(sink, output, services)),
            SqlSinkKind.Kafka => new RowSink<KeyedText>(
                StreamConnectors.Create(new KafkaOutput<KeyedText>(sink.Server!, sink.Name, nameof(KeyedText.Key)), output, services),
                sink, row => new KeyedText(key < 0 ? null : ValuesOf(row, sink)[key], row)),
            _ => throw new ClusterException("A later version of Cluster created the stream's sink. Upgrade this silo."),
        };

        RowSink<string?[]> OfValues(IStreamSink<string?[]> inner) => new(inner, sink, row => ValuesOf(row, sink));
    }

    public static PostgresSink<string?[]> Postgres(SqlSink sink, StreamOutput output, IServiceProvider services) =>
        ActivatorUtilities.CreateInstance<PostgresSink<string?[]>>(
            services, new PostgresOutput<string?[]>(sink.Server!, sink.Name, sink.Keys), output, sink.Columns);

    /// <summary>The sink that C# streams have for the same place.</summary>
    public static StreamSink<T> Typed<T>(SqlSink sink) => sink.Kind switch
    {
        SqlSinkKind.Json => new JsonOutput<T>(sink.Name),
        SqlSinkKind.Csv => new CsvOutput<T>(sink.Name),
        SqlSinkKind.Table => new TableOutput<T>(sink.Name, sink.PartitionBy),
        SqlSinkKind.Kafka => new KafkaOutput<T>(sink.Server!, sink.Name),
        _ => new PostgresOutput<T>(sink.Server!, sink.Name),
    };

    /// <summary>Each value as text. A list, a map or a struct stays JSON.</summary>
    private static string?[] ValuesOf(string row, SqlSink sink)
    {
        using var document = JsonDocument.Parse(row);
        return
        [
            .. sink.Columns.Select(column => document.RootElement.GetProperty(column.Name))
                .Select(value => value.ValueKind is JsonValueKind.Null or JsonValueKind.String ? value.GetString() : value.GetRawText()),
        ];
    }
}

/// <summary>A Kafka message whose value is written as it is.</summary>
internal sealed record KeyedText(string? Key, string Text);

internal sealed class CsvRowSink(SqlSink sink, StreamOutput output, FileGuard guard, ILogger<CsvRowSink> logger)
    : FileSink<string?[]>(sink.Name, () => new Rows(sink.Columns), output, guard, logger)
{
    private sealed class Rows(SqlField[] columns) : ItemFormat<string?[]>
    {
        private readonly CsvLine _line = new(escapeFormulas: false);

        public override void Begin(RowWriter to) => Write(to, [.. columns.Select(column => column.Name)]);

        public override void Write(RowWriter to, string?[] item)
        {
            Array.ForEach(item, _line.Add);
            _line.End(to);
        }
    }
}
