using Cluster.Data.Pipelines;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Silo.Tables;
using Cluster.Streams.Pipelines;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>Encodes the rows of a SQL stream. They stay text, which DuckDB casts to the columns' types without changing a value.</summary>
/// <param name="conversions">The result of <see cref="ConversionOf"/> for each column.</param>
internal sealed class TextRows(IEnumerable<Func<string, string?>> conversions)
{
    private const string AnyDecimal = "DECIMAL(38,9)";

    private readonly Func<string, string?>[] _conversions = [.. conversions];
    private readonly RowWriter _values = new();

    public static (int Precision, int Scale)? DigitsOf(string type) => TableTypes.AsDecimal(type.ToLowerInvariant());

    /// <summary>PostgreSQL ignores the padding of char(n) when it compares.</summary>
    public static bool IsPadded(PostgresColumn column) => column.Type == "bpchar";

    /// <summary>Returns a column's type in DuckDB.</summary>
    /// <exception cref="ClusterException">The column cannot be read as the type that the user chose.</exception>
    public static string TypeOf(PostgresColumn column, string? chosen) => (chosen, column.Type) switch
    {
        ("VARCHAR", _) => "VARCHAR",
        (not null, "numeric") when chosen == "DOUBLE" || DigitsOf(chosen) is not null => chosen,
        (not null, _) => throw new ClusterException(
            $"The column {column.Name} cannot be read as {chosen}. Choose VARCHAR, or for a numeric also DECIMAL or DOUBLE."),
        (_, "boolean" or "smallint" or "integer" or "bigint" or "date" or "uuid" or "timestamp with time zone") =>
            column.Type.ToUpperInvariant(),
        (_, "real") => "FLOAT",
        (_, "double precision") => "DOUBLE",
        (_, "time without time zone") => "TIME",
        (_, "timestamp without time zone") => "TIMESTAMP",
        (_, "numeric") =>
            TableTypes.AsDecimal($"decimal{column.Rounded[column.Type.Length..]}") is (var digits and <= 38, var scale and >= 0 and <= 28)
            && scale <= digits ? $"DECIMAL({digits},{scale})" : AnyDecimal,
        _ => "VARCHAR",
    };

    /// <summary>See <see cref="Cluster.Streams.DatabaseColumn.SourceType"/>. It is null if the user has chosen a type.</summary>
    public static string? SourceTypeOf(PostgresColumn column, string? chosen)
    {
        var isText = column is { Type: "text" or "character varying" or "name", Details: "" };
        var type = column is { Type: "bpchar", Details: "" } ? Cluster.Sql.Protocol.SourceType.Padded : column.Type + column.Details;
        if (chosen is not null || isText)
            return null;

        return TypeOf(column, null) is "VARCHAR" or "UUID" or "TIME" ? type : null;
    }

    /// <summary>Returns a function that gives the text for DuckDB, or null if the type cannot hold the value.</summary>
    public static Func<string, string?> ConversionOf(string type, bool isPadded, bool allowsInfinity) => type switch
    {
        "DATE" or "TIMESTAMP" or "TIMESTAMP WITH TIME ZONE" => text =>
            text is [_, _, _, _, '-', .., not 'C'] || (allowsInfinity && text is "infinity" or "-infinity") ? text : null,
        _ when DigitsOf(type) is var (digits, scale) => text => Fits(text, digits, scale) ? text : null,
        _ when isPadded => text => text.TrimEnd(' '),
        _ => text => text,
    };

    public static string Misfit(string column, string type, string value) =>
        $"The column {column} is read as {type}, which cannot hold {value}.";

    /// <summary>Returns <see cref="TextValues"/>, or null and the place of a value that does not fit.</summary>
    public byte[]? TryEncode(string?[] row, out int misfit)
    {
        _values.Length = 0;
        for (misfit = 0; misfit < row.Length; misfit++)
        {
            if (row[misfit] is null or ChangeLog.Unchanged)
                _values.Write(row[misfit] is null ? TextValues.Null : TextValues.Unchanged);
            else if (_conversions[misfit](row[misfit]!) is { } text)
                TextValues.Write(_values, text);
            else
                return null;
        }

        return _values.Written.ToArray();
    }

    private static bool Fits(ReadOnlySpan<char> number, int precision, int scale)
    {
        var point = number.IndexOf('.') is >= 0 and var found ? found : number.Length;
        return char.IsAsciiDigit(number[^1]) && number[..point].TrimStart("-0").Length <= precision - scale
            && number[point..].TrimEnd('0').Length <= scale + 1;
    }
}
