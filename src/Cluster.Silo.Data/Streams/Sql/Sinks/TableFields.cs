using System.Globalization;
using System.Numerics;
using Cluster.Formats;
using Cluster.Silo.Tables;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Sql.Sinks;

/// <summary>Gives the columns of a result the types that CREATE TABLE AS would, and reads their values from text.</summary>
internal static class TableFields
{
    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    /// <summary>With <paramref name="declares"/>, a new table keeps the types TIME and UUID. Otherwise such a column is text.</summary>
    /// <exception cref="TableException">A stream cannot write one of the types.</exception>
    public static RowField[] Of(IEnumerable<SqlField> columns, bool declares = false) =>
        [.. columns.Select((column, index) => FieldOf(column, index, declares))];

    private static RowField FieldOf(SqlField column, int index, bool declares)
    {
        return column.Type switch
        {
            "BOOLEAN" => Field("boolean", bool.Parse),
            "TINYINT" => Parsed<sbyte>("byte"),
            "SMALLINT" or "UTINYINT" => Parsed<short>("short"),
            "INTEGER" or "USMALLINT" => Parsed<int>("integer"),
            "BIGINT" or "UINTEGER" => Parsed<long>("long"),
            "UBIGINT" => Field("decimal(20,0)", Exact),
            "HUGEINT" or "UHUGEINT" => Field("decimal(38,0)", Exact),
            "FLOAT" => Field("float", Floating<float>),
            "DOUBLE" => Field("double", Floating<double>),
            "DATE" => Field("date", text => DateOnly.ParseExact(text, "O", Invariant)),
            "TIMESTAMP" or "TIMESTAMP_S" or "TIMESTAMP_MS" => Field("timestamp_ntz", Time),
            "TIMESTAMP WITH TIME ZONE" => Field("timestamp", Time),
            "VARCHAR" or "JSON" or ['E', 'N', 'U', 'M', .., ')'] => Text(declared: null),
            "UUID" or "TIME" => Text(declares ? column.Type : null),
            var type when TableTypes.AsDecimal(type.ToLowerInvariant()) is (_, <= 28) => Field(type.ToLowerInvariant(), Exact),
            var type => throw new TableException(
                $"A stream cannot write the column {column.Name} to a table as {type}. Cast it to VARCHAR, or use to_json."),
        };

        RowField Text(string? declared) => new(
            new TableColumn(column.Name, "string") { DeclaredType = declared, SourceType = column.SourceType },
            (string?[] row) => row[index]);

        RowField Parsed<T>(string type)
            where T : struct, IParsable<T> => Field(type, text => T.Parse(text, Invariant));

        RowField Field<T>(string type, Func<string, T> parse)
            where T : struct => new(new TableColumn(column.Name, type), T? (string?[] row) =>
            {
                try
                {
                    return row[index] is { } text ? parse(text) : null;
                }
                catch (Exception e) when (e is FormatException or OverflowException)
                {
                    throw new TableException(
                        $"{column.Name} is {row[index]}. A stream writes numbers of up to 28 digits, and the years 1 to 9999.", e);
                }
            });
    }

    /// <summary>The NaN of .NET has a sign, and DuckDB would show it as -nan.</summary>
    private static T Floating<T>(string text)
        where T : IFloatingPointIeee754<T> => text == "NaN" ? T.CopySign(T.NaN, T.One) : T.Parse(text, Invariant);

    private static DateTime Time(string text) =>
        DateTime.ParseExact(text, "yyyy-MM-dd'T'HH:mm:ss.FFFFFFK", Invariant, DateTimeStyles.RoundtripKind);

    /// <summary>Parsing rounds the places that a decimal has no room for.</summary>
    private static decimal Exact(string text)
    {
        var value = decimal.Parse(text, Invariant);
        return text.Split('.') is [_, var places] && places.TrimEnd('0').Length > value.Scale ? throw new OverflowException() : value;
    }
}
