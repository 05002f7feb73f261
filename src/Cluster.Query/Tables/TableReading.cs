using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>How the files of a table are read.</summary>
/// <param name="Groups">The files by layout.</param>
internal sealed record TableReading(IReadOnlyList<FileGroup> Groups)
{
    /// <summary>Whether only the first rows were inspected. A later row may then fail a query, and all rows must be inspected.</summary>
    public bool IsSampled { get; init; }

    /// <summary>How many of the table's first rows were inspected, at least.</summary>
    public long FirstRows { get; init; }

    /// <summary>Whether DuckDB's reader without options gives the same table.</summary>
    public bool IsDefault { get; init; }

    /// <summary>Whether the groups read a converted copy, which is deleted after the query.</summary>
    public bool IsCopy { get; init; }

    /// <summary>Whether silos can each read some of the groups' rows.</summary>
    public bool IsDivisible { get; init; } = true;

    /// <summary>Whether DuckDB's reader without options may trust bounds that leave NaN out.</summary>
    public bool MayHideNaN { get; init; }

    /// <summary>Builds a group's FROM clause from its reader call. A reading that sets this is not divisible.</summary>
    public Func<string, string> From { get; init; } = call => call;

    /// <summary>The expression for the name of a row's file.</summary>
    public string FileName { get; init; } = TableUses.FileName;

    /// <summary>Gives groups with the same rows that are faster for a query which uses only some columns.</summary>
    public Func<Func<string, bool>, IReadOnlyList<FileGroup>>? GroupsFor { get; init; }

    /// <summary>For JSON, another reading for queries that select all columns.</summary>
    public JsonTable.Detecting? ForAllColumns { get; init; }

    /// <summary>The names of the columns in the files, without those that only folders give.</summary>
    public IReadOnlyList<string> OwnColumns { get; init; } = [];

    public IReadOnlyList<ColumnDoubt> Doubts { get; init; } = [];

    /// <summary>Whether no file has a header or a row.</summary>
    public bool IsEmpty { get; init; }

    /// <summary>The name that the user gave to a column with each row's file; null if there is none.</summary>
    public string? FileColumn { get; init; }

    /// <summary>
    /// The columns that folders such as <c>year=2024</c> give, and the options that fix their types for any subset of the files.
    /// </summary>
    public static (IReadOnlyList<ResultColumn> Columns, string Options) Partitions(
        DuckDBConnection database, IReadOnlyList<string> files, FoundFiles? table = null)
    {
        var query = $"FROM read_csv({Database.List(files)}, auto_detect = false, columns = {{'cluster row': 'VARCHAR'}}"
            + $"{table?.Options.Sql("hive_partitioning", "hive_types", "hive_types_autocast")})";
        List<ResultColumn> columns = files.All(file => file.Contains('=')) ? [.. ResultColumns.Of(database, query, []).Skip(1)] : [];
        columns = columns.ConvertAll(column => column with { Type = table?.Types.GetValueOrDefault(column.Name)?.ReadAs ?? column.Type });
        return (columns, columns.Count == 0 ? "hive_partitioning = false" : $"hive_partitioning = true, hive_types = {Struct(columns)}");
    }

    /// <summary>Formats columns as a struct literal, for options such as <c>columns</c>.</summary>
    public static string Struct(IEnumerable<ResultColumn> columns) =>
        $"{{{string.Join(", ", columns.Select(column => $"{SqlText.Quoted(column.Name)}: {SqlText.Quoted(column.Type)}"))}}}";

    /// <summary>
    /// A select list of columns, followed by those of the partitions. A partition replaces a column of its name, as in DuckDB.
    /// </summary>
    public static string Select(IEnumerable<(string Name, string Value)> columns, IReadOnlyList<ResultColumn> partitions)
    {
        var keys = partitions.Select(partition => partition.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return string.Join(", ", columns.Concat(partitions.Select(partition => (partition.Name, Value: "")))
            .DistinctBy(column => column.Name, StringComparer.OrdinalIgnoreCase)
            .Select(column => $"{(keys.Contains(column.Name) ? "" : $"{column.Value} AS ")}{SqlText.Identifier(column.Name)}"));
    }

    public TableReading For(TableUses? uses) => uses is null || GroupsFor is null ? this : this with { Groups = GroupsFor(uses.MayRead) };

    public string Query(bool withFileName)
    {
        // DuckDB computes a union's first column even for count(*), so that column must not be one that can raise an error.
        var first = Groups.Count > 1 ? "true AS \"cluster row\", " : "";
        var union = string.Join(" UNION ALL ", Groups.Select(group =>
            $"SELECT {first}{group.Select}{FileColumns(FileName, withFileName)} "
            + "FROM " + From($"{group.Function}({Database.List(group.Files)}{(group.Options.Length == 0 ? "" : ", ")}{group.Options})")
            + (group.Where is null ? "" : $" WHERE {group.Where}")));
        return Groups.Count > 1 ? $"SELECT * EXCLUDE (\"cluster row\") FROM ({union})" : union;
    }

    /// <summary>The end of a select list, with the columns that show the file that <paramref name="file"/> names.</summary>
    public string FileColumns(string file, bool withFileName) => string.Concat(
        new[] { FileColumn, withFileName ? TableUses.FileName : null }.OfType<string>()
            .Select(name => $", {StoreFiles.PathIn(file)} AS {SqlText.Identifier(name)}"));
}
