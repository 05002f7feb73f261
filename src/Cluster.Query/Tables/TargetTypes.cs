using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;
using static Cluster.Query.TableUses;

namespace Cluster.Query;

/// <summary>
/// Chooses the columns of text files that one query reads by the types of their targets: casts, decimals, and the columns of
/// tables that they fill or are compared with.
/// </summary>
internal sealed class TargetTypes(DuckDBConnection database, QueryTables tables, string text, List<DuckDBParameter> parameters)
{
    private readonly Dictionary<string, Table> _found = new(StringComparer.Ordinal);
    private readonly List<(int Place, Func<string, string> Edit)> _edits = [];
    private bool _mustChooseAgain;

    /// <summary>Why the query must not run; null if it may.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Gives the choices to <see cref="QueryTables"/>. Returns the query's new text, or null if nothing changes.</summary>
    public string? Choose(WorkerRequest request, CheckedQuery query, TableUses uses)
    {
        var output = request.Output.Length == 0 ? null : JsonSerializer.Deserialize<QueryOutput>(request.Output);
        var targets = output is null or { Into: [] } ? null : ColumnAssignment.Listed(output);
        var hidesTables = uses.Sources.Any(node => Text(node["function"], "function_name") is "query" or "query_table");
        var readsTables = uses.Sources.Any(node => !IsTextFile(node) && !query.Defined.Contains(Text(node, "table_name")));
        var namesTypes = uses.HasCast || request.DecimalColumns.Count > 0;
        var hasTargets = targets is not null || readsTables || namesTypes;
        if (request.IsTree || query.Tree is null || !hasTargets)
            return null;
        if (!hidesTables && !uses.Sources.Any(IsTextFile))
            return null;

        var flow = new ColumnFlow(
            ColumnsOf,
            name => parameters.Exists(parameter => SqlText.IsSameName(parameter.ParameterName, name) && parameter.Value is string),
            targets is null ? null : (name, index) => (output!.Matching == ColumnMatching.ByName
                ? targets.Find(target => target.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
                : targets.ElementAtOrDefault(index))?.ValueType)
        {
            DecimalColumns = request.DecimalColumns,
        };
        var isFollowed = !hidesTables && QueryTree.IsAnalysable(query.Tree) && flow.Follow(Described(QueryTree.Root(query.Tree)));
        var fillsExactly = targets?.Exists(target => target.Type.Contains(FileColumn.Text, StringComparison.Ordinal)
            || target.Type.Contains("DECIMAL", StringComparison.Ordinal)) == true;
        if (!isFollowed && fillsExactly && !_found.Values.Any(table => table.IsCompared))
            return null;

        do
        {
            _edits.Clear();
            _mustChooseAgain = false;
            foreach (var table in _found.Values)
            {
                // An ordinary query does not read a large file once more for this.
                var mayScan = output is not null || table.IsCompared || table.Source is { Reading.IsSampled: false };
                Choose(table, isFollowed && tables.MayEdit && table.CanRetype(mayScan), mayScan);
            }
        }
        while (_mustChooseAgain);

        return tables.HasTypes || _edits.Count > 0 ? Replace(text, _edits) : null;

        // DESCRIBE must report the types that the query gives.
        JsonObject Described(JsonObject root) => readsTables && root["from_table"]?["query"] is JsonObject inner ? inner : root;
    }

    /// <summary>Whether a text file of the query has a column of this name, and no value in it.</summary>
    public bool IsEmpty(TableUses uses, string column) => uses.Sources.Where(IsTextFile)
        .Select(node => tables.SourceOf(node)?.Reading.Query(false) ?? $"FROM {Written(text, node)}")
        .Any(rows => Describe(rows)?.Any(own => SqlText.IsSameName(own.Name, column)) == true
            && Aggregate(["count(*)::VARCHAR"], $"FROM ({rows}) WHERE {SqlText.Identifier(column)} IS NOT NULL LIMIT 1") is ["0"]);

    private static string Stored(string value, string target) => target == FileColumn.Text
        ? $"{value}::VARCHAR"
        : TypedColumn.Cast($"{value}::VARCHAR", target, "TRY_CAST");

    private static string Restored(string value, FileColumn column) => column.Type.Text == ColumnReading.Timestamp
        ? $"TRY_CAST({value} AS TIMESTAMPTZ)::TIMESTAMP"
        : $"TRY_CAST({value}::VARCHAR AS {column.Type.Text})";

    /// <summary>Reads the chosen parts of a column as text, and those that are also exact as their target.</summary>
    private static TypedColumn Typed(FileColumn column, Func<FileColumn, bool> isChosen, Func<FileColumn, bool> isExact)
    {
        var value = column.ExactTarget == FileColumn.Text ? TypedColumn.Read : column.Type.Convert(TypedColumn.Read, (leaf, read) =>
            column.WithParts().First(part => part.Type == leaf) is { ExactTarget: not FileColumn.Text and { } target } part
            && isChosen(part)
                ? isExact(part) ? TypedColumn.Cast(read, target) : TypedColumn.Digits(read)
                : read);
        return new(column.Retyped(part => isChosen(part) ? FileColumn.Text : null), column.ExactTarget != FileColumn.Text, value);
    }

    private bool IsTextFile(JsonObject node) =>
        (tables.SourceOf(node)?.Files.Function ?? FolderTables.PlainReader(Text(node["function"], "function_name") ?? ""))
            is not (null or "read_parquet")
        && !QueryTree.Options(node).Any(option => SqlText.IsSameName(option.Name, "columns"));

    private List<FileColumn>? ColumnsOf(JsonObject node)
    {
        var source = tables.SourceOf(node);
        var key = source?.Files.Key ?? $"{node["query_location"]}";
        if (_found.TryGetValue(key, out var known))
            return known.Columns;

        var rows = source?.Reading.Query(false) ?? $"FROM {Written(text, node)}";
        var columns = Describe(node)?.Select(column => new FileColumn(column.Name, new SqlType(column.Type), IsTextFile(node))).ToList();
        if (columns is not null && IsTextFile(node))
            _found[key] = new Table(node, source, rows, columns);

        return columns;
    }

    /// <summary>The columns of any table in the query; null if they are unknown.</summary>
    public IReadOnlyList<ResultColumn>? Describe(JsonObject node) => CatalogTables.Find(Text(node, "table_name") ?? "")?.Columns
        ?? Describe(tables.SourceOf(node)?.Reading.Query(false) ?? $"FROM {Written(text, node)}");

    private IReadOnlyList<ResultColumn>? Describe(string rows)
    {
        try
        {
            return ResultColumns.OfPart(database, rows, parameters);
        }
        catch (Exception e) when (e is QueryException or DuckDBException { ErrorType: not DuckDB.NET.Native.DuckDBErrorType.Permission })
        {
            // A function may take its arguments from another table. The query itself reports any other fault.
            return null;
        }
    }

    private void Choose(Table table, bool canRetype, bool mayScan)
    {
        var wanted = table.Columns.SelectMany(column => column.WithParts().Select(part => (Column: column, Part: part)))
            .Where(one => one.Part.ExactTarget is not null).ToList();
        var readable = wanted.FindAll(one => canRetype && one.Part.CanTakeTarget && table.CanRead(one.Part));
        var chosen = readable.Select(one => one.Part)
            .Where(part => part.ExactTarget == FileColumn.Text ? part is { Computations.Count: 0, HasOneTarget: true } : !part.IsKey)
            .ToHashSet();
        var open = table.Columns.FindAll(column => mayScan && table.CanRetype(mayScan) && table.CanRead(column)
            && column is { ExactTarget: not null, Parts: [] } && !chosen.Contains(column));
        var (unchanged, restorable) = Compare(table, open);
        chosen.UnionWith(restorable.Intersect(readable.Select(one => one.Part))
            .Where(column => column.ExactTarget == FileColumn.Text || table.Source is not null));
        foreach (var (column, part) in wanted.Where(one => !chosen.Contains(one.Part)
            && (one.Part.IsTextKey || !unchanged.Contains(one.Part))))
        {
            if (part.IsTextKey)
            {
                var file = table.Source?.Files.Files[0] ?? Text(table.Node["function"], "function_name");
                Refusal ??= $"Column '{column.Name}' of {file} is compared with a table's text, but is read as {part.Type.Text} here, so "
                    + "it may match other spellings, as 7 does 007. Insert it into a table before you compute with it, or give its type "
                    + "to read_csv (types) or read_json (columns). To compare values, cast the table's column.";
            }

            foreach (var peer in part.Peers.Where(peer => peer is { ExactTarget: not null, NeedsInferredType: false }))
                peer.NeedsInferredType = _mustChooseAgain = true;
        }

        var types = table.Columns.Where(column => column.WithParts().Any(chosen.Contains)).ToDictionary(
            column => column.Name,
            column => Typed(column, chosen.Contains, part => part.IsKey || part is { HasCheckedTarget: false, Computations.Count: 0 }));
        _edits.AddRange(chosen.SelectMany(part =>
            part.Computations.Select(place => (place, (Func<string, string>)(name => Restored(name, part))))));
        if (table.Source is null)
        {
            _edits.AddRange(types.Count == 0 ? [] : [AddOption(text, table.Node, Table.Option(types))]);
            return;
        }

        // A column that has nothing but NA, or NA beside 007, is inferred as text.
        foreach (var column in table.Columns.Where(column => canRetype && table.Source.Files.Function == "read_csv"
            && column is { Type.Text: FileColumn.Text, CanTakeTarget: true, Computations.Count: 0, ComparedWith.Count: 0 }
            && column.Targets.First() is not (FileColumn.Text or "BLOB")))
        {
            types[column.Name] = new TypedColumn(FileColumn.Text, IsNumber: true, TypedColumn.WithoutMarkers(TypedColumn.Read));
        }

        tables.Retype(table.Source, types);
    }

    /// <summary>
    /// Reads some columns both ways. Finds those whose inferred type loses nothing, and those whose target gives the inferred values back.
    /// </summary>
    private (List<FileColumn> Unchanged, List<FileColumn> Restorable) Compare(Table table, List<FileColumn> columns)
    {
        if (columns.Count == 0)
            return ([], []);

        var inferred = Hashes(table.Rows, (name, _) => name);
        var exact = Hashes(AsText(table, columns), (name, column) => Restored($"({Stored(name, column.ExactTarget!)})", column));
        return ([.. columns.Where((_, i) => inferred[i].Stored == exact[i].Stored)],
            [.. columns.Where((_, i) => inferred[i].Value == exact[i].Value)]);

        List<(string Stored, string Value)> Hashes(string rows, Func<string, FileColumn, string> value)
        {
            var sums = from column in columns
                       let name = SqlText.Identifier(column.Name)
                       select $"concat(sum(hash({Stored(name, column.ExactTarget!)}))), concat(sum(hash({value(name, column)})))";
            return [.. Aggregate(sums, rows).Chunk(2).Select(pair => (pair[0], pair[1]))];
        }
    }

    private string AsText(Table table, List<FileColumn> columns)
    {
        var types = columns.ToDictionary(column => column.Name, column => Typed(column, _ => true, _ => false));
        return table.Source is null
            ? $"{table.Rows[..^1]}, {Table.Option(types)})"
            : tables.Read(database, table.Source.Files, types)!.Query(false);
    }

    private List<string> Aggregate(IEnumerable<string> aggregates, string rows)
    {
        using var command = database.CreateCommand();
        command.CommandText = $"SELECT {string.Join(", ", aggregates)} FROM ({rows})";
        ResultColumns.Used(database, rows, parameters).ToList().ForEach(parameter => command.Parameters.Add(parameter));
        using var reader = command.ExecuteReader();
        reader.Read();
        return [.. Enumerable.Range(0, reader.FieldCount).Select(reader.GetString)];
    }

    /// <summary>A table of text files. One without a source is a call that DuckDB's own reader handles.</summary>
    private sealed record Table(JsonObject Node, QueryTables.Source? Source, string Rows, List<FileColumn> Columns)
    {
        public bool IsCompared => Columns.Exists(column => column.WithParts().Any(part => part.IsCompared));

        public static string Option(Dictionary<string, TypedColumn> types) =>
            $"types = {TableReading.Struct(types.Select(type => new ResultColumn(type.Key, type.Value.ReadAs)))}";

        public bool CanRetype(bool mayScan) => Source is null
            ? FolderTables.PlainReader(Text(Node["function"], "function_name")!) == "read_csv" && !Has("types", "dtypes", "column_types")
            : Source.Reading.Groups[0].Select != "*" && (mayScan || Source.Files.Function == "read_csv");

        /// <summary>DuckDB's own reader returns a number's text without normalizing it.</summary>
        public bool CanRead(FileColumn column) => Source is not null || column.ExactTarget == FileColumn.Text
            || (column.HasCheckedTarget && !Has("decimal_separator", "thousands"));

        private bool Has(params string[] options) =>
            QueryTree.Options(Node).Any(option => options.Contains(option.Name, StringComparer.OrdinalIgnoreCase));
    }
}
