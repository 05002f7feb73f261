using Cluster.Silo.Files;
using Cluster.Silo.Sql;
using Cluster.Silo.Stores;
using Cluster.Silo.Streams.Inputs;
using Cluster.Silo.Streams.Inputs.Delta;
using Cluster.Silo.Streams.Inputs.Files;
using Cluster.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Streams.Sql.Sources;

/// <summary>Creates a SQL stream's source on top of the readers that all streams use.</summary>
internal static class SqlSources
{
    public static IStreamSource<SqlEvent> Create(SqlSource source, IServiceProvider services)
    {
        return source.Kind switch
        {
            SqlSourceKind.Json => Files(new JsonEventLines(new RecordCheck(source.Columns, source.Whole))),
            SqlSourceKind.Csv => Files(new CsvLines<SqlEvent>(source.Options, CsvEvents.ShapeOf(source))),
            SqlSourceKind.Text => Files(new TextEventLines(source.Columns[0].Name)),
            SqlSourceKind.Kafka => Values(new KafkaTopic<SqlEvent>(source.Server!, source.Name)),
            SqlSourceKind.Pushed => Values(new PushedEvents<SqlEvent>(source.Name)),
            SqlSourceKind.Table => Table(),
            _ => throw new ClusterException("A later version of Cluster created the stream's source. Upgrade this silo."),
        };

        IStreamSource<SqlEvent> Files(LineFormat<SqlEvent> format)
        {
            var files = ActivatorUtilities.CreateInstance<FollowedFiles>(services, source, format);
            return files.Stored?.Invoke(services.GetRequiredService<FileStores>()) ?? files;
        }

        IJsonSource<SqlEvent> Values(StreamSource<SqlEvent> description)
        {
            var values = (IJsonSource<SqlEvent>)StreamConnectors.Create(description, services);
            values.Parse = new RecordCheck(source.Columns, source.Whole).Parse;
            return values;
        }

        TableSource<SqlEvent> Table()
        {
            var table = (TableSource<SqlEvent>)StreamConnectors.Create(new TableRows<SqlEvent>(source.Name), services);
            (table.Columns, table.ReadsAll) = (source.Columns, source.Whole.Contains(""));
            table.Parse = json => new SqlEvent(json);
            return table;
        }
    }
}

/// <summary>Files that a query could read, too. The rule also holds for files and links that appear later.</summary>
internal sealed class FollowedFiles(
    SqlSource source, LineFormat<SqlEvent> format, IOptions<ClusterDataOptions> options, IOptions<ClusterSqlOptions> sql,
    ILogger<FollowedFiles> logger, TimeProvider time, FileGuard guard)
    : FileSource<SqlEvent>(source.Name, source.Options.Encoding, format, options.Value, logger, time, guard.ForQueries(sql.Value.Folders));
