using System.Globalization;
using Cluster.Formats;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Compares folders such as <c>year=2024</c> with the columns of the same name in their files.</summary>
internal static class FolderColumns
{
    /// <param name="database">The query's connection.</param>
    /// <param name="table">The files.</param>
    /// <param name="own">The names of the columns in the files.</param>
    /// <param name="read">Inspects all rows of some files.</param>
    /// <exception cref="QueryException">A row contradicts its folder, and no option says which is right.</exception>
    public static void RefuseContradiction(
        DuckDBConnection database, FoundFiles table, IReadOnlyList<string> own, Func<FoundFiles, TableReading> read)
    {
        var shared = own.Intersect(HivePartitions.Of(table.Files[0]).Select(key => key.Name), StringComparer.OrdinalIgnoreCase).ToList();
        if (shared.Count == 0 || table.Options["hive_partitioning"] is not null
            || TableReading.Partitions(database, table.Files, table).Columns.Count == 0)
        {
            return;
        }

        var plain = table with { Options = table.Options.With("hive_partitioning", false).With("filename", false), Types = [] };
        var rows = read(plain).Query(withFileName: true);
        foreach (var name in shared)
        {
            var column = SqlText.Identifier(name);
            var query = $"SELECT DISTINCT filename, {column}::VARCHAR FROM ({rows}) WHERE {column} IS NOT NULL ORDER BY ALL";
            foreach (var (file, value) in Database.Rows(database, query, row => (row.GetString(0), row.GetString(1))))
            {
                var folder = HivePartitions.Of(file).FirstOrDefault(key => SqlText.IsSameName(key.Name, name)).Value;
                if (!SqlText.IsSameName(folder, value) && (Number(value) is not { } number || number != Number(folder)))
                {
                    throw new QueryException($"Column '{name}' of {file} has '{value}', but its folder says '{folder}'. Correct one, "
                        + $"or use {table.Function}(path, hive_partitioning = false) for the column, or true for the folder.");
                }
            }
        }

        static decimal? Number(string? text) => decimal.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
    }
}
