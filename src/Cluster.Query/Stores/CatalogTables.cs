using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Gives a query a view for each catalog table. Types and partition values come from the log, never from the files.</summary>
internal static class CatalogTables
{
    public static PinnedTable? Find(string name) =>
        StoreFiles.Inputs.Tables.Find(table => table.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Creates the views for those names that are tables. Views without rows suffice for an analysis and need no file.</summary>
    public static void Create(DuckDBConnection database, IEnumerable<string> names, bool withRows)
    {
        foreach (var table in names.Select(Find).OfType<PinnedTable>().Distinct())
        {
            var nulls = table.Columns.Select(column => $"NULL::{column.Type} AS {Database.Identifier(column.Name)}");
            var rows = withRows && table.Files.Length > 0
                ? SliceTable.Reading([Fetch(table, table.Files)])
                : $"SELECT {string.Join(", ", nulls)} WHERE false";
            Database.Run(database, $"CREATE OR REPLACE TEMP VIEW {Database.Identifier(table.Name)} AS {rows}");
        }
    }

    /// <summary>Describes a table for the silo that divides it.</summary>
    public static TableFiles Describe(PinnedTable table) => new(
        "read_parquet",
        [table.Name],
        [.. table.Files.Select(file => new InputFile(file.Path, StoreFiles.Inputs.Files[file.Path].Length, file.Rows))])
    {
        Groups = [new FileGroup([.. table.Files.Select(file => file.Path)], "read_parquet", "") { Table = table.Name }],
    };

    /// <summary>Fetches a share of a table from <see cref="Describe"/>, and returns how it is read.</summary>
    public static FileGroup Fetch(FileGroup share)
    {
        var (table, paths) = (Find(share.Table!)!, share.Files.ToHashSet());
        return Fetch(table, Array.FindAll(table.Files, file => paths.Contains(file.Path))) with { Where = share.Where };
    }

    private static FileGroup Fetch(PinnedTable table, PinnedTableFile[] files)
    {
        StoreFiles.Fetch(files.Select(file => file.Path));
        var (schema, select) = (new List<string>(), new List<string>());
        foreach (var (name, type) in table.Columns)
        {
            if (Array.IndexOf(table.Partitions, name) is >= 0 and var partition)
            {
                var values = files.Select(file => file.Partition[partition] is { } value ? Database.Quoted(value) : "NULL");
                select.Add($"([{string.Join(", ", values)}]::{type}[])[file_index::BIGINT + 1] AS {Database.Identifier(name)}");
            }
            else
            {
                // Under its own name, a column could hide DuckDB's file_index or file_row_number.
                var stored = $"{name} (stored)";
                schema.Add(
                    $"{Database.Quoted(name)}: {{name: {Database.Quoted(stored)}, type: {Database.Quoted(type)}, default_value: NULL}}");
                select.Add($"{Database.Identifier(stored)} AS {Database.Identifier(name)}");
            }
        }

        return new FileGroup(
            [.. files.Select(file => SqlText.WithoutWildcards(file.Path))],
            "read_parquet",
            $"hive_partitioning = false, schema = MAP {{{string.Join(", ", schema)}}}",
            string.Join(", ", select));
    }
}
