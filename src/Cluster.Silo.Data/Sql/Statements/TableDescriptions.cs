using System.Text.Json;
using Cluster.Silo.Tables;
using Cluster.Sql;
using static Cluster.Sql.Protocol.SqlText;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Answers DESCRIBE HISTORY and SHOW CREATE TABLE with queries that have the answer as a parameter.</summary>
internal static class TableDescriptions
{
    private const int DefaultVersions = 1000;
    private const int MaxVersions = 100_000;

    private const string HistoryColumns = """
        [{"version": "BIGINT", "timestamp": "TIMESTAMPTZ", "operation": "VARCHAR", "inserted": "BIGINT", "updated": "BIGINT",
          "deleted": "BIGINT", "engine": "VARCHAR"}]
        """;

    public static async Task<SqlQuery> HistoryAsync(StatementReader reader, TableCatalog catalog, CancellationToken stop)
    {
        _ = reader.Take("DESCRIBE", "HISTORY") || reader.Take("DESC", "HISTORY");
        var (name, limit) = (reader.TableName(), reader.Take("LIMIT") ? reader.Number(MaxVersions) : DefaultVersions);
        reader.ExpectEnd();
        var table = await catalog.ReadAsync(name, null, stop).ConfigureAwait(false);
        var versions = await TableHistory.ListAsync(table, (int)limit, stop).ConfigureAwait(false);
        var json = JsonSerializer.Serialize(versions, JsonSerializerOptions.Web);
        return $"SELECT unnest(from_json_strict({json}::VARCHAR, {HistoryColumns}), max_depth := 2)";
    }

    public static async Task<SqlQuery> DefinitionAsync(StatementReader reader, TableCatalog catalog, CancellationToken stop)
    {
        reader.Take("SHOW", "CREATE", reader.Peek(2).Text);
        var name = reader.TableName();
        reader.ExpectEnd();
        var entry = await catalog.FindAsync(name, stop).ConfigureAwait(false);
        var text = entry?.ViewSql is { } query
            ? $"CREATE VIEW {Identifier(entry.Name)} AS {query}"
            : Define((await catalog.ReadAsync(name, null, stop).ConfigureAwait(false)).Schema);
        return $"SELECT {text}::VARCHAR AS statement";

        string Define(TableSchema schema)
        {
            var columns = schema.Columns.Select(one => $"{Identifier(one.Name)} {one.QueryType}{(one.IsNullable ? "" : " NOT NULL")}");
            var partitions = string.Join(", ", schema.PartitionColumns.Select(Identifier));
            return $"CREATE TABLE {Identifier(entry?.Name ?? name)} ({string.Join(", ", columns)})"
                + (partitions is "" ? "" : $" PARTITIONED BY ({partitions})")
                + (entry is { IsManaged: false } ? $" LOCATION {Quoted(entry.Location!)}" : "");
        }
    }
}
