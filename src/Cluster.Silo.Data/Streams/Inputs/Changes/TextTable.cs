using System.Globalization;
using Cluster.Data.Pipelines;
using Cluster.Silo.Sql.Planning;
using Cluster.Streams;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>A table of a continuous query.</summary>
internal sealed class TextTable(DatabaseTable table, int number, TypeWatch? types)
    : FollowedTable<DatabaseRow>(
        table.Name, [.. table.Layout!.Columns.Select(column => new BoundMember(column.Name, typeof(string)))], needsOldRows: false)
{
    /// <summary>The places of the columns that have become larger integers. The query reads them while their values fit.</summary>
    private int[] _widened = [];

    public override DatabaseRow Heading => new(number, []);

    public override bool IsWidened => _widened.Length > 0;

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
        var layout = LayoutOf(Catalog, table);
        var isWider = table.Layout!.Columns.Zip(
            layout.Columns, (before, after) => (before.Type, after.Type) is ("SMALLINT", "INTEGER") or ("SMALLINT" or "INTEGER", "BIGINT"));
        _widened = [.. isWider.Index().Where(one => one.Item).Select(one => one.Index)];
        foreach (var i in _widened)
            layout.Columns[i] = layout.Columns[i] with { Type = table.Layout.Columns[i].Type };

        var (planned, now) = (Describe(table.Layout), Describe(layout));
        if (now != planned)
        {
            throw new ClusterException(
                $"The stream reads {planned} from {Name}, which now has {now}. Drop the stream and create it again.");
        }

        var typed = table.Layout.Columns.Zip(layout.Columns, (before, after) => (before.Name, before.SourceType, after.SourceType));
        if (types is not null)
            await types.SeeAsync(Name, typed, cancellationToken);

        static string Describe(TableLayout layout) =>
            $"({string.Join(", ", layout.Columns.Select((column, i) => $"{column.Name} {column.Type}{(i < layout.Keys ? " KEY" : "")}"))})";
    }

    public override Task<(DatabaseRow? Row, string? Error)[]> ParseAsync(
        NpgsqlConnection connection, List<string?[]> rows, CancellationToken cancellationToken)
    {
        var columns = table.Layout!.Columns;
        foreach (var i in _widened)
            ThrowIfTooLarge(columns[i], rows.Select(row => row.ElementAtOrDefault(i)).OfType<string>());

        var text = new TextRows(columns.Zip(Catalog.Columns, (column, read) =>
            TextRows.ConversionOf(column.Type, TextRows.IsPadded(read.Column), allowsInfinity: true)));
        return Task.FromResult(rows.Select(Parse).ToArray());

        (DatabaseRow?, string?) Parse(string?[] row) => text.TryEncode(row, out var misfit) is { } values
            ? (new(number, values), null)
            : (null, $"{TextRows.Misfit(columns[misfit].Name, columns[misfit].Type, row[misfit]!)} To read such values, "
                + $"give follow_postgres another type, as in types = {{{Catalog.Columns[misfit].Column.Quoted}: 'VARCHAR'}}.");
    }

    /// <summary>Such a row is no bad event: all later ones may be as large, and the result would lack them.</summary>
    private void ThrowIfTooLarge(DatabaseColumn column, IEnumerable<string> values)
    {
        if (values.FirstOrDefault(value => !Fits(value)) is { } large)
        {
            throw new ClusterException(
                $"{Name} has outgrown the query. {TextRows.Misfit(column.Name, column.Type, large)} Drop the stream and create it again.");
        }

        bool Fits(string value) => column.Type == "INTEGER"
            ? int.TryParse(value, CultureInfo.InvariantCulture, out _)
            : short.TryParse(value, CultureInfo.InvariantCulture, out _);
    }
}
