using System.Globalization;
using System.Text.RegularExpressions;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Reads what <c>COPY ... (RETURN_STATS)</c> reports, and keeps only the bounds that are certain.</summary>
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
        var withNaN = files.Count > 0 && columns.Exists(column => column.Type is "FLOAT" or "DOUBLE") ? WithNaN(database, folder) : [];
        return files.ConvertAll(entry => entry.File with
        {
            Ranges = columns.Where(column => !entry.File.Partition.ContainsKey(column.Name)).ToDictionary(
                column => column.Name,
                column => Range(column, entry.Statistics.GetValueOrDefault(Database.Identifier(column.Name)) ?? [], withNaN)),
        });
    }

    /// <summary>DuckDB's <c>has_nan</c> covers only a file's last row group. In the footer, a row group with NaN has no bounds.</summary>
    private static List<string> WithNaN(DuckDBConnection database, string folder) => Database.Rows(
        database,
        $"SELECT DISTINCT path_in_schema FROM parquet_metadata({Database.Quoted(Path.Combine(folder, "**", "*.parquet"))}) "
            + "WHERE type IN ('FLOAT', 'DOUBLE') AND stats_max_value IS NULL AND stats_null_count IS DISTINCT FROM num_values",
        row => row.GetString(0));

    private static WrittenRange Range(TargetColumn column, Dictionary<string, string> statistics, List<string> withNaN)
    {
        var (min, max) = (statistics.GetValueOrDefault("min"), statistics.GetValueOrDefault("max"));
        if (column.Type != "VARCHAR" && (min == "-infinity" || max == "infinity"))
        {
            throw new QueryException(
                $"The column {column.Name} has an infinite date, which a Delta Lake table cannot hold. Use NULL or 9999-12-31 instead.");
        }

        long? nulls = !column.IsNullable ? 0
            : statistics.TryGetValue("null_count", out var count) ? long.Parse(count, CultureInfo.InvariantCulture)
            : null;
        return HasBounds().IsMatch(column.Type) && !withNaN.Contains(column.Name) ? new(min, max, nulls) : new(null, null, nulls);
    }

    /// <summary>For decimals of more than 18 digits, DuckDB merges the bounds of a file's row groups wrongly.</summary>
    [GeneratedRegex(@"^((TINY|SMALL|BIG)INT|INTEGER|FLOAT|DOUBLE|DECIMAL\((\d|1[0-8]),\d+\)|VARCHAR|DATE|TIMESTAMP( WITH TIME ZONE)?)$")]
    private static partial Regex HasBounds();
}
