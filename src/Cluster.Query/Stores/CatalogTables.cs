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
            var nulls = table.Columns.Select(column => $"NULL::{column.Type} AS {SqlText.Identifier(column.Name)}");
            var rows = columns is not null && table.Files.Length > 0
                ? columns.Select(
                    database, "read_parquet", [.. table.Files.Select(file => file.Path)],
                    SliceTable.Reading([Reading(database, table, table.Files)]))
                : $"SELECT {string.Join(", ", nulls)} WHERE false";
            Database.Run(database, $"CREATE OR REPLACE TEMP VIEW {SqlText.Identifier(table.Name)} AS {rows}");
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
    public static FileGroup Reading(DuckDBConnection database, FileGroup share)
    {
        var (table, paths) = (Find(share.Table!)!, share.Files.ToHashSet());
        var group = Reading(database, table, Array.FindAll(table.Files, file => paths.Contains(file.Path)));
        return share.Where is null ? group : group with { Where = $"{share.Where} AND {group.Where ?? "true"}" };
    }

    private static FileGroup Reading(DuckDBConnection database, PinnedTable table, PinnedTableFile[] files)
    {
        CheckFieldIds(database, table, files);
        var (schema, select) = (new List<string>(), new List<string>());
        foreach (var (index, (name, type)) in table.Columns.Index())
        {
            string value;
            if (Array.IndexOf(table.Partitions, name) is >= 0 and var partition)
            {
                value = ByFile(type, file => file.Partition[partition] is { } text ? SqlText.Quoted(text) : "NULL");
            }
            else if (name == PinnedTable.Position && files[0].FirstPosition is not null)
            {
                value = $"{ByFile(type, file => $"{file.FirstPosition}")} + file_row_number";
            }
            else
            {
                // Under its own name, a column could hide DuckDB's file_index or file_row_number.
                var (alias, stored) = ($"{name} (stored)", table.Stored?[index] ?? table.Columns[index]);
                schema.Add($"{SqlText.Quoted(stored.Name)}: "
                    + $"{{name: {SqlText.Quoted(alias)}, type: {SqlText.Quoted(stored.Type)}, default_value: NULL}}");
                value = Rename(SqlText.Identifier(alias), new(stored.Type), new(type));
            }

            select.Add($"{value} AS {SqlText.Identifier(name)}");
        }

        return new FileGroup(
            [.. files.Select(file => SqlText.WithoutWildcards(file.Path))],
            "read_parquet",
            $"hive_partitioning = false, {ParquetTable.WithNaN}, schema = MAP {{{string.Join(", ", schema)}}}",
            string.Join(", ", select))
        {
            Where = Array.Exists(files, file => file.Deleted is not null)
                ? $"NOT {DeletionFilter.Function}({ByFile("INTEGER", file => $"{DeletionFilter.NumberOf(file)}")}, file_row_number)"
                : null,
        };

        string ByFile(string type, Func<PinnedTableFile, string> value) =>
            $"([{string.Join(", ", files.Select(value))}]::{type}[])[file_index::BIGINT + 1]";
    }

    /// <summary>Gives the fields within a stored value the names that they have in the table.</summary>
    private static string Rename(string value, SqlType stored, SqlType type)
    {
        var fields = stored.Children.Zip(type.Children, (from, to) =>
            $"{SqlText.Quoted(to.Name)}: {Rename($"struct_extract({value}, {SqlText.Quoted(from.Name)})", from, to)}");
        return stored.Text == type.Text ? value : type.Kind switch
        {
            SqlType.Nesting.Struct => $"CASE WHEN {value} IS NOT NULL THEN {{{string.Join(", ", fields)}}} END",
            SqlType.Nesting.List => Each(value, stored.Children[0], type.Children[0]),
            _ => $"map({Each($"map_keys({value})", new(stored.Children[0].Name), new(type.Children[0].Name))}, "
                + $"{Each($"map_values({value})", stored.Children[0], type.Children[0])})",
        };

        static string Each(string list, SqlType from, SqlType to) => $"list_transform({list}, lambda item: {Rename("item", from, to)})";
    }

    /// <summary>Columns are read by name. That is wrong for a file in which an ID has another name, as after a rename in Iceberg.</summary>
    private static void CheckFieldIds(DuckDBConnection database, PinnedTable table, PinnedTableFile[] files)
    {
        if (table.FieldIds is not { } names)
            return;

        StoreFiles.Fetch(files.Select(file => file.Path), without: null);
        var paths = Database.List(files.Select(file => SqlText.WithoutWildcards(file.Path)));
        var fields = Database.Rows(
            database, $"SELECT DISTINCT field_id::INT, name FROM parquet_schema({paths}) WHERE field_id IS NOT NULL AND column_id > 0",
            row => (Id: row.GetInt32(0), Name: row.GetString(1)));
        if (fields.Find(one => names.TryGetValue(one.Id, out var name) ? name != one.Name : names.ContainsValue(one.Name)).Name is { } odd)
        {
            throw new QueryException($"The table {table.Name} maps its columns by ID, and a file's column {odd} has another ID than the "
                + "log says. This is not supported. Rewrite the table with the engine that created it.");
        }
    }
}
