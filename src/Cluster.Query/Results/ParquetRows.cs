using System.Text.RegularExpressions;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Writes and reads rows as Parquet without changing any value.</summary>
internal static partial class ParquetRows
{
    /// <summary>Types that DuckDB's writer would change are stored as structs of two fields.</summary>
    private static readonly Disguise[] Disguises =
    [
        // Sums of integers would become floating-point numbers. Nearly all fit into 64 bits, and the others are stored as text.
        new("HUGEINT", "STRUCT(fits BIGINT, digits VARCHAR)",
            value => $"{{fits: TRY_CAST({value} AS BIGINT), digits: if(TRY_CAST({value} AS BIGINT) IS NULL, {value}::VARCHAR, NULL)}}",
            stored => $"coalesce(({stored}).fits::HUGEINT, ({stored}).digits::HUGEINT)"),
        Signed("DOUBLE"),
        Signed("FLOAT"),
    ];

    /// <summary>Whether rows with these columns can be written.</summary>
    public static bool Fit(IReadOnlyList<ResultColumn> columns) => columns.All(column => Exact().IsMatch(column.Type));

    /// <summary>The statement that writes the rows of a query.</summary>
    /// <param name="rows">The query.</param>
    /// <param name="columns">Its columns, which <see cref="Fit"/>.</param>
    /// <param name="path">A new file.</param>
    /// <param name="compression">A codec by DuckDB's name.</param>
    public static string Writing(string rows, IReadOnlyList<ResultColumn> columns, string path, string compression) =>
        $"COPY (SELECT {Select(columns, type => Array.Find(Disguises, disguise => disguise.Type == type)?.Store)} FROM ({rows})) "
        + $"TO {SqlText.Quoted(path)} (FORMAT parquet, COMPRESSION {compression}, WRITE_BLOOM_FILTER false)";

    /// <summary>The query that reads files with the same columns.</summary>
    public static string Reading(DuckDBConnection database, IEnumerable<string> paths)
    {
        var files = $"FROM read_parquet([{string.Join(", ", paths.Select(SqlText.Quoted))}], hive_partitioning = false)";
        var columns = Select(
            ResultColumns.Of(database, files, []), type => Array.Find(Disguises, disguise => disguise.StoredAs == type)?.Restore);
        return $"SELECT {columns} {files}";
    }

    /// <summary>The writer's dictionary encoding treats 0 and -0 as the same value.</summary>
    private static Disguise Signed(string type) => new(
        type,
        $"STRUCT(amount {type}, is_negative BOOLEAN)",
        value => $"{{amount: abs({value}), is_negative: signbit({value})}}",
        stored => $"if(({stored}).is_negative, -({stored}).amount, ({stored}).amount)");

    private static string Select(IReadOnlyList<ResultColumn> columns, Func<string, Func<string, string>?> conversionOf) =>
        string.Join(", ", columns.Select(column =>
            SqlText.Identifier(column.Name) is var name && conversionOf(column.Type) is { } convert
                ? $"{convert(name)} AS {name}"
                : name));

    [GeneratedRegex(@"^(BOOLEAN|U?(TINYINT|SMALLINT|INTEGER|BIGINT)|HUGEINT|FLOAT|DOUBLE|DECIMAL\(\d+,\d+\)|VARCHAR|DATE|TIMESTAMP|TIME)$")]
    private static partial Regex Exact();

    private sealed record Disguise(string Type, string StoredAs, Func<string, string> Store, Func<string, string> Restore);
}
