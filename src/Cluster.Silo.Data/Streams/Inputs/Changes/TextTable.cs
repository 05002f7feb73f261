using Cluster.Data.Pipelines;
using Cluster.Streams;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>A table of a continuous query.</summary>
internal sealed class TextTable(DatabaseTable table, int number)
    : FollowedTable<DatabaseRow>(
        table.Name, [.. table.Layout!.Columns.Select(column => new BoundMember(column.Name, typeof(string)))], needsOldRows: false)
{
    public override DatabaseRow Heading => new(number, []);

    public static TableLayout LayoutOf(ReplicatedTable catalog, DatabaseTable table) => new(
        Array.ConvertAll(catalog.Columns, read =>
            new DatabaseColumn(read.Column.Name, TextRows.TypeOf(read.Column, table.ChosenFor(read.Column.Name)), read.Number)
            {
                SourceType = TextRows.SourceTypeOf(read.Column, table.ChosenFor(read.Column.Name)),
            }),
        catalog.Keys.Length);

    /// <summary>A query casts each value to its planned type, so it must not get the rows of a column that has another type now.</summary>
    public override async Task ReloadAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await base.ReloadAsync(connection, cancellationToken);
        var (planned, now) = (Describe(table.Layout!), Describe(LayoutOf(Catalog, table)));
        if (now != planned)
        {
            throw new ClusterException(
                $"The stream reads {planned} from {Name}, which now has {now}. Drop the stream and create it again.");
        }

        static string Describe(TableLayout layout) =>
            $"({string.Join(", ", layout.Columns.Select((column, i) => $"{column.Name} {column.Type}{(i < layout.Keys ? " KEY" : "")}"))})";
    }

    public override Task<(DatabaseRow? Row, string? Error)[]> ParseAsync(
        NpgsqlConnection connection, List<string?[]> rows, CancellationToken cancellationToken)
    {
        var columns = table.Layout!.Columns;
        var text = new TextRows(columns.Zip(Catalog.Columns, (column, read) =>
            TextRows.ConversionOf(column.Type, TextRows.IsPadded(read.Column), allowsInfinity: true)));
        return Task.FromResult(rows.Select(Parse).ToArray());

        (DatabaseRow?, string?) Parse(string?[] row) => text.TryEncode(row, out var misfit) is { } values
            ? (new(number, values), null)
            : (null, $"{TextRows.Misfit(columns[misfit].Name, columns[misfit].Type, row[misfit]!)} To read such values, "
                + $"give follow_postgres another type, as in types = {{{Catalog.Columns[misfit].Column.Quoted}: 'VARCHAR'}}.");
    }
}
