using Cluster.Sql.Protocol;

namespace Cluster.Query;

/// <summary>Chooses the types in which tables and Parquet files hold DuckDB's values without loss.</summary>
internal static class StoredTypes
{
    private const string Text = "VARCHAR";

    /// <summary>DuckDB would write 128-bit integers as DOUBLE. A value with 39 digits fails this cast.</summary>
    private const string WideInteger = "DECIMAL(38,0)";

    /// <summary>Returns the column that a new table gets for a query's.</summary>
    /// <exception cref="QueryException">Delta Lake has no type for its values.</exception>
    public static TargetColumn InTable(ResultColumn column, List<string> warnings)
    {
        var declared = new SqlType(column.Type)
            .With(leaf => leaf.IsStoredAsText ? leaf.Text : Stored(leaf.Text), key => Convert(key, Stored));
        var stored = new SqlType(declared).AsStored();
        return new(column.Name, stored, IsNullable: true) { Declared = declared == stored ? null : declared };

        string Stored(string type)
        {
            if (new SqlType(type).IsStoredAsText || type.StartsWith("ENUM(", StringComparison.Ordinal))
            {
                warnings.Add(
                    $"The column {column.Name} stores {type.Split('(')[0]} values as {Text}, because Delta Lake has no such type.");
                return Text;
            }

            return type switch
            {
                "UTINYINT" => "SMALLINT",
                "USMALLINT" => "INTEGER",
                "UINTEGER" => "BIGINT",
                "UBIGINT" => "DECIMAL(20,0)",
                "HUGEINT" or "UHUGEINT" => WideInteger,
                "TIMESTAMP_S" or "TIMESTAMP_MS" => "TIMESTAMP",
                _ => DeltaName(type) is null ? throw Refusal(column, type, "a Delta Lake table") : type,
            };
        }
    }

    /// <summary>Returns the SQL type that a column gets in a single Parquet file.</summary>
    /// <exception cref="QueryException">DuckDB's writer would change its values.</exception>
    public static string InParquet(ResultColumn column) => Convert(column.Type, type => type switch
    {
        "HUGEINT" or "UHUGEINT" => WideInteger,
        _ when type is "INTERVAL" or "TIME WITH TIME ZONE" || type.StartsWith("UNION(", StringComparison.Ordinal)
            || type.StartsWith("STRUCT(", StringComparison.Ordinal) => throw Refusal(column, type, "a Parquet file"),
        _ => type,
    });

    /// <summary>Describes a type that <see cref="InTable"/> has returned, in Delta Lake's terms.</summary>
    public static WrittenColumn Describe(string name, SqlType type) => type.Kind switch
    {
        SqlType.Nesting.List => new(name, "array", [Describe("", type.Children[0])]),
        SqlType.Nesting.Map => new(name, "map", [Describe("", new SqlType(type.Children[0].Name)), Describe("", type.Children[0])]),
        SqlType.Nesting.Struct => new(name, "struct", [.. type.Children.Select(field => Describe(field.Name, field))]),
        _ => new(name, DeltaName(type.Text)!, []),
    };

    /// <summary>Converts the innermost types, including those of map keys.</summary>
    private static string Convert(string type, Func<string, string> convert) =>
        new SqlType(type).With(leaf => convert(leaf.Text), key => Convert(key, convert));

    private static string? DeltaName(string type) => type switch
    {
        "BOOLEAN" => "boolean",
        "TINYINT" => "byte",
        "SMALLINT" => "short",
        "INTEGER" => "integer",
        "BIGINT" => "long",
        "FLOAT" => "float",
        "DOUBLE" => "double",
        Text => "string",
        "BLOB" => "binary",
        "DATE" => "date",
        "TIMESTAMP" => "timestamp_ntz",
        "TIMESTAMP WITH TIME ZONE" => "timestamp",
        _ => type.StartsWith("DECIMAL(", StringComparison.Ordinal) ? type.Replace("DECIMAL", "decimal", StringComparison.Ordinal) : null,
    };

    private static QueryException Refusal(ResultColumn column, string type, string place) =>
        new($"The column {column.Name} has values of type {type}, which {place} cannot hold exactly. " + type switch
        {
            "TIMESTAMP_NS" => "Cast them to TIMESTAMP, which keeps microseconds, or to VARCHAR.",
            "INTERVAL" => "Convert them to seconds with epoch(...), or cast them to VARCHAR.",
            _ => "Cast them to another type, such as VARCHAR.",
        });
}
