using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Silo.Tables;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>A table of a SQL stream. Its rows stay text, which DuckDB casts to the columns' types without changing a value.</summary>
internal sealed class TextTable(DatabaseTable table, int number)
    : FollowedTable<DatabaseRow>(table.Name, table.Layout?.Columns.Select(column => column.Name).ToArray(), needsOldRows: false)
{
    private const string AnyDecimal = "DECIMAL(38,9)";

    public static (int Precision, int Scale)? DigitsOf(string type) => TableTypes.AsDecimal(type.ToLowerInvariant());

    /// <summary>Whether both types are decimals, and the first holds every value of the second.</summary>
    public static bool Holds(string wider, string type) => (DigitsOf(wider), DigitsOf(type)) is ({ } now, { } before)
        && now.Scale >= before.Scale && now.Precision - now.Scale >= before.Precision - before.Scale;

    public TableLayout LayoutOf(ReplicatedTable catalog, CatalogMark? mark) => new(
        Array.ConvertAll(catalog.Columns, read =>
            new DatabaseColumn(read.Column.Name, TypeOf(read.Column), read.Number, mark?.Added?.GetValueOrDefault(read.Column.Name))),
        catalog.Keys.Length);

    public override DatabaseRow HeadingOf(CatalogMark mark)
    {
        var layout = LayoutOf(Catalog, mark);
        var columns = layout.Columns.Zip(Catalog.Columns, (column, read) => column.Default is not { } value ? column : column with
        {
            Default = ConversionOf(read.Column)(value) ?? throw new ClusterException(Misfit(read.Column, value)),
        });
        return new(number, [], JsonSerializer.Serialize(layout with { Columns = [.. columns], FollowsDigits = true }));
    }

    public override CatalogMark MarkWith(SlotState slot) => base.MarkWith(slot) with
    {
        Decimals = !ReadsAll ? null : LayoutOf(Catalog, null).Columns.Where(column => DigitsOf(column.Type) is not null)
            .ToDictionary(column => column.Name, column => column.Type),
    };

    /// <summary>A query casts each value to its planned type, so it must not get the rows of a column that has another type now.</summary>
    public override async Task ReloadAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        await base.ReloadAsync(connection, cancellationToken);
        if (table.Layout is { } planned && Describe(LayoutOf(Catalog, null)) is var now && now != Describe(planned))
        {
            throw new ClusterException(
                $"The stream reads {Describe(planned)} from {Name}, which now has {now}. Drop the stream and create it again.");
        }

        static string Describe(TableLayout layout) =>
            $"({string.Join(", ", layout.Columns.Select((column, i) => $"{column.Name} {column.Type}{(i < layout.Keys ? " KEY" : "")}"))})";
    }

    public override Task<(DatabaseRow? Row, string? Error)[]> ParseAsync(
        NpgsqlConnection connection, List<string?[]> rows, CancellationToken cancellationToken)
    {
        var (conversions, values) = (Array.ConvertAll(Catalog.Columns, read => ConversionOf(read.Column)), new RowWriter());
        return Task.FromResult(rows.Select(Parse).ToArray());

        (DatabaseRow?, string?) Parse(string?[] row)
        {
            values.Length = 0;
            for (var i = 0; i < row.Length; i++)
            {
                if (row[i] is null or ChangeLog.Unchanged)
                    values.Write(row[i] is null ? TextValues.Null : TextValues.Unchanged);
                else if (conversions[i](row[i]!) is { } text)
                    TextValues.Write(values, text);
                else
                    return (null, Misfit(Catalog.Columns[i].Column, row[i]!));
            }

            return (new(number, values.Written.ToArray()), null);
        }
    }

    private static bool Fits(ReadOnlySpan<char> number, int precision, int scale)
    {
        var point = number.IndexOf('.') is >= 0 and var found ? found : number.Length;
        return char.IsAsciiDigit(number[^1]) && number[..point].TrimStart("-0").Length <= precision - scale
            && number[point..].TrimEnd('0').Length <= scale + 1;
    }

    private string TypeOf(PostgresColumn column) =>
        (Array.Find(table.Types, chosen => chosen.Name == column.Name)?.Type, column.Type) switch
        {
            ("VARCHAR", _) => "VARCHAR",
            ({ } chosen, "numeric") when chosen == "DOUBLE" || DigitsOf(chosen) is not null => chosen,
            ({ } chosen, _) => throw new ClusterException(
                $"The column {column.Name} cannot be read as {chosen}. Choose VARCHAR, or for a numeric also DECIMAL or DOUBLE."),
            (_, "boolean" or "smallint" or "integer" or "bigint" or "date" or "uuid" or "timestamp with time zone") =>
                column.Type.ToUpperInvariant(),
            (_, "real") => "FLOAT",
            (_, "double precision") => "DOUBLE",
            (_, "time without time zone") => "TIME",
            (_, "timestamp without time zone") => "TIMESTAMP",
            (_, "numeric") =>
                TableTypes.AsDecimal($"decimal{column.Rounded[column.Type.Length..]}") is (var digits and <= 38, var scale and <= 28)
                && scale >= 0 && scale <= digits ? $"DECIMAL({digits},{scale})" : AnyDecimal,
            _ => "VARCHAR",
        };

    /// <summary>A function that gives the text for DuckDB, or null if the type cannot hold the value.</summary>
    private Func<string, string?> ConversionOf(PostgresColumn column) => TypeOf(column) switch
    {
        // Delta Lake has no infinite times.
        "DATE" or "TIMESTAMP" or "TIMESTAMP WITH TIME ZONE" => text =>
            text is [_, _, _, _, '-', .., not 'C'] || (!ReadsAll && text is "infinity" or "-infinity") ? text : null,
        var type when DigitsOf(type) is var (digits, scale) => text => Fits(text, digits, scale) ? text : null,

        // PostgreSQL ignores the padding of char(n) when it compares.
        _ when column.Type == "bpchar" => text => text.TrimEnd(' '),
        _ => text => text,
    };

    private string Misfit(PostgresColumn column, string value) =>
        $"The column {column.Name} is read as {TypeOf(column)}, which cannot hold {value}. "
        + $"To read such values, give follow_postgres another type, as in types = {{{column.Quoted}: 'VARCHAR'}}.";
}
