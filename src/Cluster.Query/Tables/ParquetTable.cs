using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>
/// Combines Parquet files into one table. DuckDB would cast all files to the first file's types, and round their numbers.
/// </summary>
internal static partial class ParquetTable
{
    /// <summary>Most writers leave NaN out of a column's bounds, as Parquet specifies. Without this, DuckDB filters by them.</summary>
    public const string WithNaN = "can_have_nan = true";

    private const int MaxDigits = 38;

    public static TableReading Read(DuckDBConnection database, IReadOnlyList<string> files)
    {
        var misleading = WithWrongBounds(database, files);
        var schemas = files.Count == 1 ? [(File: files[0], Schema: "")] : Database.Rows(database, $"""
            SELECT file_name, list_sort(list(concat_ws(' ', name, type, converted_type, scale, precision, logical_type)))::VARCHAR
            FROM parquet_schema({Database.List(files)}) WHERE column_id > 0 GROUP BY file_name ORDER BY file_name
            """, row => (File: row.GetString(0), Schema: row.GetString(1)));
        var layouts = schemas.GroupBy(file => (file.Schema, IsMisleading: misleading.Contains(file.File)), file => file.File).ToList();
        if (layouts.Count <= 1 && misleading.Count == 0)
        {
            return new TableReading([new FileGroup(files, "read_parquet", WithNaN)])
            {
                IsDefault = true,
                MayHideNaN = MayHideNaN(database, files),
            };
        }

        var firsts = layouts.ConvertAll(layout => $"FROM read_parquet({SqlText.Quoted(layout.First())}, hive_partitioning = false)");
        var own = firsts.ConvertAll(first =>
            ResultColumns.Of(database, first, [])
                .ToDictionary(column => column.Name, column => column.Type, StringComparer.OrdinalIgnoreCase));
        var columns = ResultColumns.Of(database, string.Join(" UNION ALL BY NAME ", firsts), [])
            .Select(column => column with { Type = Widest(column.Type, own.Select(types => types.GetValueOrDefault(column.Name, ""))) })
                .ToList();
        var (partitions, options) = TableReading.Partitions(database, files);
        return new TableReading([.. layouts.Zip(own, (layout, types) =>
            new FileGroup([.. layout], "read_parquet", $"{options}, {WithNaN}", Select(types, layout.Key.IsMisleading)))]);

        string Select(Dictionary<string, string> types, bool isMisleading) => TableReading.Select(
            columns.Select(column => (column.Name, Value(column, types.GetValueOrDefault(column.Name), isMisleading))), partitions);
    }

    /// <summary>Fixes the columns of files with one schema, so that a part can read its share without having the other files.</summary>
    public static TableReading ForShares(DuckDBConnection database, IReadOnlyList<string> files)
    {
        var (partitions, options) = TableReading.Partitions(database, files);
        var columns = ResultColumns.Of(database, $"FROM read_parquet({SqlText.Quoted(files[0])}, hive_partitioning = false)", []);
        var select = TableReading.Select(columns.Select(column => (column.Name, Value(column, column.Type, false))), partitions);
        var hasRowNumbers = !columns.Concat(partitions).Any(column => SqlText.IsSameName(column.Name, "file_row_number"));
        return new TableReading([new(files, "read_parquet", $"{options}, {WithNaN}", select) { HasRowNumbers = hasRowNumbers }]);
    }

    /// <summary>The edit that adds <see cref="WithNaN"/> to a table that DuckDB reads by itself; none for other formats.</summary>
    public static IEnumerable<(int Place, Func<string, string> Edit)> ExpectNaN(string text, JsonObject table, TableUses uses)
    {
        if (TableUses.Text(table["function"], "function_name") is { } function)
        {
            var isSet = QueryTree.Options(table).Any(option => SqlText.IsSameName(option.Name, "can_have_nan"));
            return FolderTables.PlainReader(function) == "read_parquet" && !isSet ? [TableUses.AddOption(text, table, WithNaN)] : [];
        }

        var (place, name) = uses.Tables.First(use => use.Place == TableUses.PlaceOf(table));
        var stem = FolderTables.IsGlob(name) ? name : Path.GetFileName(name).TrimStart('.').Split('.')[0];
        var alias = TableUses.Text(table, "alias") == "" ? $" AS {SqlText.Identifier(stem)}" : "";
        return FolderTables.FunctionFor(name) == "read_parquet"
            ? [(place, _ => $"read_parquet({SqlText.Quoted(name)}, {WithNaN}){alias}")]
            : [];
    }

    /// <summary>DuckDB itself writes no bounds for a column with NaN.</summary>
    private static bool MayHideNaN(DuckDBConnection database, IReadOnlyList<string> files) => Database.Rows(database, $"""
        SELECT EXISTS (FROM parquet_schema({SqlText.Quoted(files[0])}) WHERE type IN ('FLOAT', 'DOUBLE'))
            AND EXISTS (FROM parquet_file_metadata({Database.List(files)}) WHERE NOT starts_with(concat(created_by), 'DuckDB'))
        """, row => row.GetBoolean(0))[0];

    /// <summary>
    /// Finds the files whose minimum and maximum would make a filter skip rows. Parquet.Net 6.1 writes those of timestamps in milliseconds,
    /// which as microseconds lie around 1970. Its bounds of UUIDs are wrong, too, but DuckDB does not use them.
    /// </summary>
    private static HashSet<string> WithWrongBounds(DuckDBConnection database, IReadOnlyList<string> files)
    {
        var written = Database.Rows(
            database,
            $"SELECT file_name FROM parquet_file_metadata({Database.List(files)}) WHERE starts_with(created_by, 'Parquet.Net')",
            row => row.GetString(0));
        return written.Count == 0 ? [] : [.. Database.Rows(database, $"""
            SELECT DISTINCT file_name FROM parquet_metadata({Database.List(written)}), unnest([stats_min, stats_min_value]) AS bounds(bound)
            WHERE type = 'INT64' AND bound GLOB '19[67]?-??-?? *'
            """, row => row.GetString(0))];
    }

    /// <summary>Casts a file's column to the table's type. A round trip through text keeps DuckDB from using wrong bounds.</summary>
    private static string Value(ResultColumn column, string? own, bool hasWrongBounds)
    {
        var value = own is null ? "NULL" : new SqlType(own).Convert(SqlText.Identifier(column.Name), (leaf, stored) =>
            hasWrongBounds && leaf.Text.StartsWith(ColumnReading.Timestamp, StringComparison.Ordinal)
                ? $"({stored}::VARCHAR || '')::{leaf.Text}"
                : stored);
        return $"({value})::{column.Type}";
    }

    /// <summary>
    /// DuckDB gives up decimal places when 38 digits do not hold both types. With all places kept, a value that is too large fails.
    /// </summary>
    private static string Widest(string common, IEnumerable<string> types) => Scale(common) < 0 || types.Max(Scale) <= Scale(common)
        ? common
        : string.Create(CultureInfo.InvariantCulture, $"DECIMAL({MaxDigits},{types.Max(Scale)})");

    private static int Scale(string type) =>
        DecimalType().Match(type) is { Success: true } found ? int.Parse(found.Groups[1].ValueSpan, CultureInfo.InvariantCulture) : -1;

    [GeneratedRegex(@"^DECIMAL\(\d+,(\d+)\)$")]
    private static partial Regex DecimalType();
}
