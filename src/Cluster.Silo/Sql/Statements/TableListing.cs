using Cluster.Formats;
using Cluster.Shared;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Sql;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Lists the catalog, for <see cref="ClusterTables"/> and for SHOW TABLES.</summary>
internal sealed class TableListing(TableCatalog catalog, DeltaTables tables, ViewColumns views, IStreamStatements? streams = null)
{
    private const int Readers = 16;

    public async Task<SqlTableInfo[]> ListAsync(CancellationToken cancellationToken)
    {
        var entries = await EntriesAsync(cancellationToken).ConfigureAwait(false);
        var listed = new SqlTableInfo[entries.Count];
        await Parallel.ForAsync(
            0, listed.Length, new ParallelOptions { MaxDegreeOfParallelism = Readers, CancellationToken = cancellationToken },
            async (index, stop) => listed[index] = await DescribeAsync(entries[index], stop).ConfigureAwait(false)).ConfigureAwait(false);
        await views.DescribeAsync(entries, listed, cancellationToken).ConfigureAwait(false);
        return listed;
    }

    /// <summary>Replaces SHOW TABLES and SHOW STREAMS by queries for the names, which DuckDB does not know.</summary>
    public async Task<SqlQuestion> ExpandAsync(SqlQuestion question, CancellationToken cancellationToken)
    {
        var words = SqlToken.Read(question.Text).Where(token => !token.Is(";")).Take(4).Select(token => token.Text.ToUpperInvariant())
            .ToList();
        if (words is ["SHOW", "STREAMS"] && streams is not null)
        {
            var list = await streams.ListAsync(cancellationToken).ConfigureAwait(false);
            return question with { Text = list.Text, Parameters = list.ParameterBytes() };
        }

        if (words is not (["SHOW", "TABLES"] or ["SHOW", "ALL", "TABLES"]))
            return question;

        var entries = await EntriesAsync(cancellationToken).ConfigureAwait(false);
        var (names, locations) = (entries.ConvertAll(entry => entry.Name), entries.ConvertAll(entry => entry.Location ?? ""));
        SqlQuery query = $"""
            SELECT name, if(place = '', 'view', 'table') AS kind, nullif(place, '') AS location
            FROM (SELECT unnest({names}::VARCHAR[]) AS name, unnest({locations}::VARCHAR[]) AS place)
            """;
        return question with { Text = query.Text, Parameters = query.ParameterBytes() };
    }

    private async Task<List<CatalogEntry>> EntriesAsync(CancellationToken stop) =>
        [.. (await catalog.ListAsync(stop).ConfigureAwait(false)).OrderBy(entry => entry.Name, StringComparer.OrdinalIgnoreCase)];

    private async Task<SqlTableInfo> DescribeAsync(CatalogEntry entry, CancellationToken stop)
    {
        if (entry.Location is null)
            return new SqlTableInfo(entry.Name, SqlTableKind.View, []) { Query = entry.ViewSql };

        var info = new SqlTableInfo(entry.Name, SqlTableKind.Table, []) { Location = entry.Location };
        try
        {
            var table = await tables.ReadAsync(entry.Location, null, stop).ConfigureAwait(false);
            var columns = table.Schema.Columns.Select(column => new SqlTableColumn(column.Name, column.SqlType, column.IsNullable));
            var partitions = table.Schema.PartitionColumns.ToArray();
            return info with { Columns = columns.ToArray(), Version = table.Version, PartitionBy = partitions };
        }
        catch (Exception e) when (e is TableException or StoreException)
        {
            return info with { Error = e.Message };
        }
    }
}
