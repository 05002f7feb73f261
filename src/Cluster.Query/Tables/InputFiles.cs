using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Resolves a query's tables to their files.</summary>
internal sealed class InputFiles
{
    /// <summary>With more files than this, their row counts are not needed.</summary>
    private const int MaxCounted = 64;

    /// <summary>A table that is this many times smaller than the largest is never divided by itself.</summary>
    private const int MuchSmaller = 16;

    /// <summary>Maps the table functions that read files to their canonical names.</summary>
    private static readonly Dictionary<string, string> Readers = new(StringComparer.OrdinalIgnoreCase)
    {
        ["read_csv"] = "read_csv",
        ["read_csv_auto"] = "read_csv",
        ["read_json"] = "read_json",
        ["read_json_auto"] = "read_json",
        ["read_ndjson"] = "read_ndjson",
        ["read_ndjson_auto"] = "read_ndjson",
        ["read_parquet"] = "read_parquet",
        ["parquet_scan"] = "read_parquet",
    };

    private readonly DuckDBConnection _database;
    private readonly TableUses _uses;
    private readonly IReadOnlyCollection<DuckDBParameter> _parameters;
    private readonly IReadOnlyDictionary<string, IReadOnlyList<FileGroup>> _groups;
    private readonly HashSet<string> _expressions = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<(JsonObject Table, TableFiles Files)> _found = [];

    public InputFiles(
        DuckDBConnection database, JsonObject root, TableUses uses, IReadOnlyCollection<DuckDBParameter> parameters,
        IReadOnlyDictionary<string, IReadOnlyList<FileGroup>> groups)
    {
        (_database, _uses, _parameters, _groups) = (database, uses, parameters, groups);
        FindNamedQueries(root);
        Visit(root);
    }

    /// <summary>The tables that are files, as they are listed now.</summary>
    public IEnumerable<TableFiles> Tables => _found.Select(found => found.Files);

    /// <summary>Whether the query reads anything else, such as a computed path.</summary>
    public bool HasOtherTables { get; private set; }

    /// <summary>Annotates each table in the tree with its files.</summary>
    /// <exception cref="QueryException">The columns of a table cannot be determined.</exception>
    public void Note(long fromBytes)
    {
        foreach (var (table, found) in _found)
            table[QueryAnalysis.Files] = JsonSerializer.SerializeToNode(Look(table, found, fromBytes));
    }

    /// <summary>Collects the names of WITH queries, so that they are not mistaken for files.</summary>
    private void FindNamedQueries(JsonNode? node)
    {
        if (node is JsonArray array)
        {
            array.ToList().ForEach(FindNamedQueries);
        }
        else if (node is JsonObject tree)
        {
            if (tree["cte_map"]?["map"] is JsonArray named)
                _expressions.UnionWith(named.Select(query => (string)query!["key"]!));

            tree.ToList().ForEach(property => FindNamedQueries(property.Value));
        }
    }

    private void Visit(JsonNode? node)
    {
        if (node is JsonArray array)
        {
            array.ToList().ForEach(Visit);
        }
        else if (node is JsonObject tree)
        {
            var files = (string?)(tree["type"] as JsonValue) switch
            {
                "BASE_TABLE" => Named((string)tree["table_name"]!, (string?)tree["schema_name"]),
                "TABLE_FUNCTION" => Read(tree),
                _ => null,
            };
            if (files is { Files.Count: > 0 })
                _found.Add((tree, files));
            else if (TableUses.Text(tree, "type") is "BASE_TABLE" or "TABLE_FUNCTION")
                HasOtherTables |= !_expressions.Contains(TableUses.Text(tree, "table_name") ?? "");

            tree.ToList().ForEach(property => Visit(property.Value));
        }
    }

    private TableFiles? Named(string name, string? schema)
    {
        if (!string.IsNullOrEmpty(schema) || _expressions.Contains(name))
            return null;

        if (CatalogTables.Find(name) is { } table)
            return CatalogTables.Describe(table);

        var groups = _groups.GetValueOrDefault(name);
        if (groups is { Count: > 0 })
            return Grouped([name], groups);

        if (Directory.Exists(name))
        {
            var (function, files) = FolderTables.Find(_database, name);
            return new TableFiles(Readers.GetValueOrDefault(function, function), files, Sizes(files)) { Groups = groups };
        }

        var reader = Readers.GetValueOrDefault(FolderTables.FunctionFor(name) ?? "");
        if (reader is null && groups is null)
            return null;

        return new TableFiles(reader ?? "", [name], Sizes([name])) { Groups = groups };
    }

    private TableFiles? Read(JsonObject table)
    {
        var function = (string)table["function"]!["function_name"]!;
        if (!Readers.TryGetValue(function, out var reader) || table["function"]!["children"] is not (JsonArray and [JsonObject first, ..])
            || Names(first) is not { Length: > 0 } names)
        {
            return null;
        }

        var groups = _groups.GetValueOrDefault($"{function}@{table["function"]!["query_location"]}");
        return groups is { Count: > 0 } ? Grouped(names, groups) : new TableFiles(reader, names, Sizes(names)) { Groups = groups };
    }

    private static TableFiles Grouped(string[] names, IReadOnlyList<FileGroup> groups)
    {
        var files = groups.SelectMany(group => group.Files)
            .Select(name => new InputFile(name, File.Exists(name) ? new FileInfo(name).Length : 0));
        return new TableFiles(Readers.GetValueOrDefault(groups[0].Function, groups[0].Function), names, [.. files]) { Groups = groups };
    }

    /// <summary>Returns the file names in a string literal, a parameter, or a list of these. Returns none if any is computed.</summary>
    private string[] Names(JsonObject argument) => (string?)argument["class"] switch
    {
        "CONSTANT" when argument["value"]!["value"] is JsonValue value && value.TryGetValue<string>(out var name) => [name],
        "PARAMETER" => _parameters.FirstOrDefault(
            parameter => parameter.ParameterName.Equals((string)argument["identifier"]!, StringComparison.OrdinalIgnoreCase))?.Value switch
        {
            string name => [name],
            IEnumerable<string> names => [.. names],
            _ => [],
        },
        "FUNCTION" when (string?)argument["function_name"] == "list_value"
            && argument["children"]!.AsArray().Select(item => Names(item!.AsObject())).ToList() is var items
            && items.TrueForAll(item => item.Length > 0) => [.. items.SelectMany(item => item)],
        _ => [],
    };

    private InputFile[] Sizes(IReadOnlyCollection<string> patterns) =>
        [.. patterns.SelectMany(pattern =>
                StoreFiles.List(pattern) ?? (FolderTables.IsGlob(pattern) ? FolderTables.List(_database, pattern) : [pattern]))
            .Select(name => new FileInfo(name))
            .Where(file => file.Exists)
            .Select(file => new InputFile(file.ToString(), file.Length))];

    /// <summary>Adds a table's columns and, for a large table, the metadata needed to split its files.</summary>
    private TableFiles Look(JsonObject table, TableFiles files, long fromBytes)
    {
        var columns = Columns(table, files.Groups);
        files = files with { Columns = columns, CanPack = PackedWriter.CanPack(columns.Where(column => _uses.MayRead(column.Name))) };
        var isLarge = files.Bytes >= fromBytes / MuchSmaller && files.Bytes >= _found.Max(found => found.Files.Bytes) / MuchSmaller;
        return files switch
        {
            { Groups: [{ HasRowNumbers: true }] } when isLarge => Count(files),
            { Groups: not null } => files,
            { Reader: "read_parquet" } => isLarge ? Count(files) : files,

            // When a filter leaves one of several CSV files, DuckDB reads it in the layout of the first.
            { Reader: "read_csv" } => files with { Groups = [] },
            _ => files,
        };
    }

    private IReadOnlyList<ResultColumn> Columns(JsonObject table, IReadOnlyList<FileGroup>? groups)
    {
        var plain = table.DeepClone();
        plain["column_name_alias"] = new JsonArray();
        var all = ParseTree.ToText(_database, QueryTree.ToStatement(QueryTree.SelectAll(plain)));
        var columns = ResultColumns.OfPart(_database, all, _parameters);
        if (groups is null || table["function"] is null)
            return columns;

        // Here the call means DuckDB's own reader, and the analysis finds the names of joined tables through it.
        var real = groups.Count == 0 ? [] : ResultColumns.Of(_database, SliceTable.Reading(groups), []);
        return real.Select(column => column.Name).SequenceEqual(columns.Select(column => column.Name))
            ? real
            : throw new QueryException($"its call of {table["function"]!["function_name"]} reads files in a way that cannot be divided");
    }

    /// <summary>Adds the row counts from the Parquet footers.</summary>
    private TableFiles Count(TableFiles table)
    {
        if (table.Files.Count > MaxCounted)
            return table;

        using var command = _database.CreateCommand();
        command.CommandText = $"SELECT file_name, num_rows FROM "
            + $"parquet_file_metadata([{string.Join(", ", table.Files.Select(file => SqlText.Quoted(file.Name)))}])";
        using var reader = command.ExecuteReader();
        var rows = new Dictionary<string, long>(StringComparer.Ordinal);
        while (reader.Read())
            rows[reader.GetString(0)] = reader.GetInt64(1);

        return table with
        {
            Files = [.. table.Files.Select(file => file with { Rows = rows.TryGetValue(file.Name, out var count) ? count : null })],
            UsedShare = table.Columns!.All(column => _uses.MayRead(column.Name)) ? 1 : UsedShare(table.Files.MaxBy(file => file.Bytes)!),
        };
    }

    /// <summary>Estimates the fraction read from the first row groups. A highly compressed column still costs time per value.</summary>
    private double UsedShare(InputFile file)
    {
        var columns = Database.Rows(_database, $"""
            SELECT split_part(path_in_schema, ', ', 1), sum(total_compressed_size)::DOUBLE, sum(num_values)::DOUBLE
            FROM (FROM parquet_metadata({SqlText.Quoted(file.Name)}) LIMIT 2048) GROUP BY 1
            """, row => (Name: row.GetString(0), Bytes: row.GetDouble(1), Values: row.GetDouble(2)));
        var used = columns.Where(column => _uses.MayRead(column.Name)).Sum(column => Math.Max(column.Bytes, column.Values));
        return Math.Min(1, used / Math.Max(1, columns.Sum(column => column.Bytes)));
    }
}
