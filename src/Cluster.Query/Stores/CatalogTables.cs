using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Gives a query a view for each catalog table. Types and partition values come from the log, never from the files.</summary>
internal static class CatalogTables
{
    public static PinnedTable? Find(string name) =>
        StoreFiles.Inputs.Tables.Find(table => table.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Creates the views for those names that are tables. Without used columns they are empty, which suits an analysis.</summary>
    public static void Create(DuckDBConnection database, IEnumerable<string> names, UsedColumns? columns)
    {
        foreach (var table in names.Select(Find).OfType<PinnedTable>().Distinct())
        {
            var nulls = table.Columns.Select(column => $"NULL::{column.Type} AS {Database.Identifier(column.Name)}");
            var rows = columns is not null && table.Files.Length > 0
                ? columns.Select(
                    database, "read_parquet", [.. table.Files.Select(file => file.Path)], SliceTable.Reading([Reading(table, table.Files)]))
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

    /// <summary>Returns how a share of a table from <see cref="Describe"/> is read.</summary>
    public static FileGroup Reading(FileGroup share)
    {
        var (table, paths) = (Find(share.Table!)!, share.Files.ToHashSet());
        return Reading(table, Array.FindAll(table.Files, file => paths.Contains(file.Path))) with { Where = share.Where };
    }

    private static FileGroup Reading(PinnedTable table, PinnedTableFile[] files)
    {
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
            $"hive_partitioning = false, {ParquetTable.WithNaN}, schema = MAP {{{string.Join(", ", schema)}}}",
            string.Join(", ", select));
    }
}
