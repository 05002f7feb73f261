using System.Globalization;
using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>A column as clients see it. The modifier has the precision and scale of a decimal, and is otherwise -1.</summary>
internal sealed partial record PgColumn(string Name, PgType Type, int Modifier = -1)
{
    /// <inheritdoc cref="Term.IsPadded"/>
    public bool IsPadded { get; init; }

    /// <summary>Maps a column of a result, and refuses the types whose values lose their meaning in Arrow.</summary>
    public static PgColumn OfResult(string name, string duckType) => Lossy().IsMatch(Quoted().Replace(duckType, "x"))
        ? throw new PgException(
            SqlState.NotSupported, $"The column {name} has the type {duckType}, which is not supported here. Cast it to VARCHAR.")
        : Of(name, duckType);

    /// <summary>Chooses the PostgreSQL type that holds all values of a DuckDB type.</summary>
    public static PgColumn Of(string name, string duckType)
    {
        if (duckType.EndsWith(']'))
        {
            // PostgreSQL's arrays are rectangular, so they cannot hold a list of lists.
            var item = Of(name, duckType[..duckType.LastIndexOf('[')]);
            return item.Type == PgType.Json || item.Type.Element is not null
                ? new(name, PgType.Json)
                : item with { Type = item.Type.ToArray() };
        }

        var parts = duckType.Split('(', ',', ')');
        if (parts is ["DECIMAL", var precision, var scale, _])
        {
            var digits = (int.Parse(precision, CultureInfo.InvariantCulture) << 16) | int.Parse(scale, CultureInfo.InvariantCulture);
            return new(name, PgType.Numeric, digits + 4);
        }

        var wider = parts[0] switch
        {
            "TINYINT" or "UTINYINT" => "int2",
            "USMALLINT" => "int4",
            "UINTEGER" => "int8",
            "UBIGINT" or "HUGEINT" => "numeric",
            "TIMESTAMP_S" or "TIMESTAMP_MS" or "TIMESTAMP_NS" => "timestamp",
            "TIMESTAMPTZ" => "timestamptz",
            "STRUCT" or "MAP" => "json",
            var same => same,
        };
        return new(name, PgType.Named(wider) ?? PgType.Text);
    }

    [GeneratedRegex("\"[^\"]*\"|'[^']*'")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"\b(TIME WITH TIME ZONE|TIME_NS|UHUGEINT|BIGNUM|BIT|UNION|VARIANT|GEOMETRY)($|[,()\[])")]
    private static partial Regex Lossy();
}
