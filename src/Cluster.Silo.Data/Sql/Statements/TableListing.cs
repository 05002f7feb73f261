using Cluster.Formats;
using Cluster.Shared;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;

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

    /// <inheritdoc cref="ISqlQueryGrain.ColumnsOfTableAsync"/>
    public async Task<SqlTableColumn[]> ColumnsOfAsync(string name, bool withSourceTypes, CancellationToken cancellationToken)
    {
        try
        {
            if (await catalog.FindAsync(name, cancellationToken).ConfigureAwait(false) is not { Location: { } location })
                return [];

            var table = await tables.ReadAsync(location, null, cancellationToken).ConfigureAwait(false);
            return [.. table.Schema.Columns.Select(column => new SqlTableColumn(column.Name, TypeOf(column), column.IsNullable))];
        }
        catch (Exception e) when (e is TableException or StoreException)
        {
            // The caller's query then reports the error.
            return [];
        }

        string TypeOf(TableColumn column) =>
            withSourceTypes && column.SourceType is { } type ? new SourceType(type).Described : column.QueryType;
    }

    /// <summary>Replaces the statements about tables and streams, which DuckDB does not know, by queries.</summary>
    public async Task<SqlQuestion> ExpandAsync(SqlQuestion question, CancellationToken cancellationToken)
    {
        var words = SqlToken.Read(question.Text).Where(token => !token.Is(";")).Take(4).Select(token => token.Text.ToUpperInvariant())
            .ToList();
        var expanding = words switch
        {
            ["SHOW", "STREAMS"] => streams?.ListAsync(cancellationToken),
            ["SHOW", "TABLES"] or ["SHOW", "ALL", "TABLES"] => NamesAsync(cancellationToken),
            ["SHOW", "CREATE", "TABLE" or "VIEW", ..] => TableDescriptions.DefinitionAsync(new(question), catalog, cancellationToken),
            ["DESCRIBE" or "DESC", "HISTORY", not ".", ..] => TableDescriptions.HistoryAsync(new(question), catalog, cancellationToken),
            _ => null,
        };
        return expanding is not null && await expanding.ConfigureAwait(false) is var query
            ? question with { Text = query.Text, Parameters = query.ParameterBytes() }
            : question;
    }

    private async Task<SqlQuery> NamesAsync(CancellationToken cancellationToken)
    {
        var entries = await EntriesAsync(cancellationToken).ConfigureAwait(false);
        var (names, locations) = (entries.ConvertAll(entry => entry.Name), entries.ConvertAll(entry => entry.Location ?? ""));
        return $"""
            SELECT name, if(place = '', 'view', 'table') AS kind, nullif(place, '') AS location
            FROM (SELECT unnest({names}::VARCHAR[]) AS name, unnest({locations}::VARCHAR[]) AS place)
            """;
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
            var columns = table.Schema.Columns.Select(column => new SqlTableColumn(column.Name, column.QueryType, column.IsNullable));
            var partitions = table.Schema.PartitionColumns.ToArray();
            return info with { Columns = columns.ToArray(), Version = table.Version, PartitionBy = partitions };
        }
        catch (Exception e) when (e is TableException or StoreException)
        {
            return info with { Error = e.Message };
        }
    }
}
