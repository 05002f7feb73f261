using System.Globalization;
using System.Text.RegularExpressions;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Reads what <c>COPY ... (RETURN_STATS)</c> reports, and repairs the bounds that it gets wrong.</summary>
internal static partial class WrittenStatistics
{
    /// <summary>Runs the COPY statement in <paramref name="command"/>, and returns the files that have rows.</summary>
    public static List<WrittenFile> Read(DuckDBConnection database, DuckDBCommand command, List<TargetColumn> columns, string folder)
    {
        var files = new List<(WrittenFile File, Dictionary<string, Dictionary<string, string>> Statistics)>();
        using (var reader = command.ExecuteReader())
        {
            while (reader.Read())
            {
                var file = new WrittenFile(Path.GetRelativePath(folder, reader.GetString(0)), (long)reader.GetFieldValue<ulong>(1))
                {
                    Partition = reader.IsDBNull(5) ? [] : reader.GetFieldValue<Dictionary<string, string?>>(5),
                };
                files.Add((file, reader.GetFieldValue<Dictionary<string, Dictionary<string, string>>>(4)));
            }
        }

        files.RemoveAll(entry => entry.File.Rows == 0);
        var doubtful = columns.FindAll(column => files.Exists(entry => NeedsFooter(column, Of(column, entry.Statistics))));
        var footers = FooterBounds(database, doubtful, folder);
        return files.ConvertAll(entry => entry.File with
        {
            Ranges = columns.Where(column => !entry.File.Partition.ContainsKey(column.Name)).ToDictionary(
                column => column.Name,
                column => Range(column, Of(column, entry.Statistics), footers.GetValueOrDefault((entry.File.Path, column.Name)))),
        });
    }

    /// <summary>Nested columns and partition columns have no statistics.</summary>
    private static Dictionary<string, string> Of(TargetColumn column, Dictionary<string, Dictionary<string, string>> statistics) =>
        statistics.GetValueOrDefault(SqlText.Identifier(column.Name)) ?? [];

    /// <summary>DuckDB reports no bounds for a file in which one row group has only nulls.</summary>
    private static bool NeedsFooter(TargetColumn column, Dictionary<string, string> statistics) =>
        statistics.GetValueOrDefault("null_count") != statistics.GetValueOrDefault("num_values")
        && (!statistics.ContainsKey("max") || MayHaveWrongBounds(column, statistics));

    private static bool MayHaveWrongBounds(TargetColumn column, Dictionary<string, string> statistics) =>
        MergedWrongly().IsMatch(column.Type) && !IsOneFiniteValue(statistics);

    /// <summary>Such bounds were not merged. Reading the footer would cost more than writing the row.</summary>
    private static bool IsOneFiniteValue(Dictionary<string, string> statistics) => statistics.GetValueOrDefault("num_values") == "1"
        && double.TryParse(statistics["max"], CultureInfo.InvariantCulture, out var value) && double.IsFinite(value);

    /// <summary>Merges the bounds of each file's row groups. A row group with NaN or infinity leaves its file without bounds.</summary>
    private static Dictionary<(string File, string Column), (string?, string?)> FooterBounds(
        DuckDBConnection database, List<TargetColumn> columns, string folder)
    {
        var byType = columns.GroupBy(column => column.Type, column => column.Name).Select(names => $"""
            SELECT file_name, path_in_schema, min(TRY_CAST(stats_min_value AS {names.Key}))::VARCHAR AS low,
                max(TRY_CAST(stats_max_value AS {names.Key}))::VARCHAR AS high
            FROM parquet_metadata({SqlText.Quoted(Path.Combine(folder, "**", "*.parquet"))})
            WHERE path_in_schema IN {Database.List(names)} AND stats_null_count IS DISTINCT FROM num_values
            GROUP BY ALL HAVING count(stats_min_value || stats_max_value) = count(*) AND low || high IS NOT NULL
            """);
        return byType.SelectMany(query => Database.Rows<((string, string), (string?, string?))>(database, query, row =>
            ((Path.GetRelativePath(folder, row.GetString(0)), row.GetString(1)), (row.GetString(2), row.GetString(3))))).ToDictionary();
    }

    private static WrittenRange Range(TargetColumn column, Dictionary<string, string> statistics, (string?, string?) footer)
    {
        var (min, max) = NeedsFooter(column, statistics)
            ? footer
            : (statistics.GetValueOrDefault("min"), statistics.GetValueOrDefault("max"));
        if (column.Type is not ("VARCHAR" or "BLOB") && (min == "-infinity" || max == "infinity"))
        {
            throw new QueryException(
                $"The column {column.Name} has an infinite date, which a Delta Lake table cannot hold. Use NULL or 9999-12-31 instead.");
        }

        long? nulls = !column.IsNullable ? 0
            : statistics.TryGetValue("null_count", out var count) ? long.Parse(count, CultureInfo.InvariantCulture)
            : null;
        return new WrittenRange(min, max, nulls);
    }

    /// <summary>DuckDB reports NaN only for a file's last row group, and merges the bounds of decimals above 18 digits wrongly.</summary>
    [GeneratedRegex(@"^(FLOAT|DOUBLE|DECIMAL\((19|[23]\d),\d+\))$")]
    private static partial Regex MergedWrongly();
}
