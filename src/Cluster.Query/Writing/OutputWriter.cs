using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Shared;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Runs a query, and writes its rows as a <see cref="QueryOutput"/> asks.</summary>
/// <param name="database">The query's connection.</param>
/// <param name="command">Has the parameters of the query.</param>
/// <param name="output">The output specification.</param>
/// <param name="folder">An empty folder for the files.</param>
internal sealed class OutputWriter(DuckDBConnection database, DuckDBCommand command, QueryOutput output, string folder)
{
    private const string SingleFile = "rows";
    private const string ValuesTable = "\"cluster values\"";
    private const string TextsTable = "\"cluster texts\"";

    private static readonly JsonDocumentOptions Deep = new() { MaxDepth = QueryTree.MaxDepth };

    private readonly List<string> _warnings = [];

    /// <summary>Writes the files and moves them to the silo's folder. Returns <see cref="WrittenRows"/> as JSON.</summary>
    public static byte[] Write(
        DuckDBConnection database, DuckDBCommand command, string text, WorkerRequest request, StoredRows stored,
        IReadOnlyList<SourceType?> sourceTypes)
    {
        var output = JsonSerializer.Deserialize<QueryOutput>(request.Output)!;

        // Each attempt at the query has its own folder. They are deleted with the other files of the request.
        var folder = Directory.CreateDirectory(Path.Combine(stored.Folder, Guid.NewGuid().ToString("N"))).FullName;
        var writer = new OutputWriter(database, command, output, folder);
        var limit = new FolderLimit(folder, request.SpillBytes, TimeSpan.FromSeconds(1),
            $"The statement writes more than {request.SpillBytes >> 20:N0} MiB, which is as much as a silo stages on its disk. "
            + "Write the rows with several statements, or raise Cluster:Sql:SpillBytes of the silos.");
        var written = limit.Run(command, () => output.Format is null ? writer.WriteTable(text) : writer.WriteFile(text));
        Disk.MoveFolder(folder, output.Folder);
        var columns = written.Columns.Select((column, i) => column with { SourceType = sourceTypes.ElementAtOrDefault(i)?.Text });
        return JsonSerializer.SerializeToUtf8Bytes(written with { Columns = [.. columns] });
    }

    /// <summary>The query keeps lines of its own, so that it may end with a comment and errors quote only its text.</summary>
    private static string From(string query) => $"FROM (\n{query}\n)";

    private IReadOnlyList<ResultColumn> ColumnsOf(string rows) =>
        ResultColumns.Of(database, rows, command.Parameters.Cast<DuckDBParameter>());

    private WrittenRows WriteFile(string query)
    {
        var rows = From(query);
        if (output.Format == QueryOutput.Parquet)
        {
            var values = ColumnsOf(rows).Select(column =>
                $"{SqlText.Identifier(column.Name)}::{StoredTypes.InParquet(column)} AS {SqlText.Identifier(column.Name)}");
            rows = $"SELECT {string.Join(", ", values)} {rows}";
        }
        else if (output.Format == "csv" && !output.Options.ContainsKey("NULLSTR"))
        {
            rows = WithNullRows(rows);
        }

        var order = output.IsRepeatable && !IsSorted(query) ? " ORDER BY ALL" : "";
        var options = string.Concat(output.Options.Select(option => $", {option.Key} {SqlText.Quoted(option.Value)}"));
        command.CommandText =
            $"COPY ({rows}{order}) TO {SqlText.Quoted(Path.Combine(folder, SingleFile))} (FORMAT {output.Format}{options}, RETURN_FILES)";
        return new WrittenRows([new WrittenFile(SingleFile, (long)command.ExecuteScalar()!)], [], []);
    }

    /// <summary>Readers skip a line that has only separators. So a row of NULLs gets "" in a column in which that is no value.</summary>
    private string WithNullRows(string rows)
    {
        var columns = ColumnsOf(rows);
        if (columns.Count == 1)
            return rows;

        var marked = columns.FirstOrDefault(column => LostPart.IsNumber(column.Type) || column.Type == "BOOLEAN");
        var name = SqlText.Identifier((marked ?? columns[0]).Name);
        var isNull = string.Join(" AND ", columns.Select(column => $"{SqlText.Identifier(column.Name)} IS NULL"));
        var value = marked is null
            ? $"error('A row has only NULLs, and would be read as an empty line. Filter it, set NULLSTR, or write Parquet.') ELSE {name}"
            : $"'' ELSE {name}::VARCHAR";
        return $"SELECT * REPLACE (CASE WHEN {isNull} THEN {value} END AS {name}) {rows}";
    }

    private bool IsSorted(string query) =>
        Statement.Check(database, query).Tree is { } tree
        && JsonNode.Parse(tree, documentOptions: Deep)!["statements"]![0]!["node"]!["modifiers"]!
            .AsArray().Any(modifier => (string?)modifier!["type"] == "ORDER_MODIFIER");

    private WrittenRows WriteTable(string query)
    {
        var fitting = output.Matching == ColumnMatching.Values ? ColumnsOfFittingRow(query) : null;
        var rows = output.Matching == ColumnMatching.Values && fitting is null ? InsertValues(query) : From(query);
        var isNew = output.Into.Count == 0;
        var columns = isNew
            ? ColumnAssignment.ForNewTable(ColumnsOf(rows), output, _warnings)
            : ColumnAssignment.ForInsert(fitting ?? ColumnsOf(rows), output);
        var targets = columns.ConvertAll(column => column.Target);
        var partitions = ColumnAssignment.Find(targets, output.PartitionBy);
        if (partitions.Count == targets.Count)
            throw new QueryException("A table cannot be partitioned by all of its columns. Leave at least one out of PARTITIONED BY.");

        var values = string.Join(", ", columns.Select(column => column.Sql(isNew)));
        var writer = new TableFileWriter(database, command, targets, partitions, folder, output.FileBytes);
        return new WrittenRows(
            output.KeepsOrder ? writer.WriteInOrder($"SELECT {values} {rows}") : writer.Write($"SELECT {values} {rows}"),
            isNew ? targets.ConvertAll(one => StoredTypes.Describe(one.Name, new SqlType(one.Type)) with { Declared = one.Declared }) : [],
            [.. _warnings.Distinct()]);
    }

    /// <summary>Describes VALUES if it has one row that needs no check of its text. Those checks cost more than writing the row.</summary>
    private IReadOnlyList<ResultColumn>? ColumnsOfFittingRow(string values)
    {
        var nodes = TableUses.Nodes(JsonNode.Parse(Statement.Check(database, values).Tree!, documentOptions: Deep)).ToList();
        var targets = ColumnAssignment.Listed(output);
        if (nodes.FindAll(node => TableUses.Text(node, "type") == "EXPRESSION_LIST") is not [var list]
            || list["values"] is not (JsonArray and [JsonArray row])
            || row.Count != targets.Count
            || nodes.Exists(node => TableUses.Text(node, "class") == "DEFAULT"))
        {
            return null;
        }

        var given = ColumnsOf(From(values));
        return given.Zip(targets, (value, column) => Fits(value.Type, column.ValueType)).All(fits => fits) ? given : null;

        static bool Fits(string from, string to) => from == to || (LostPart.IsInteger(from) && LostPart.IsInteger(to));
    }

    /// <summary>
    /// Stores each value as text, for <see cref="ImplicitCast"/>. As a query, VALUES ('007'), (1) would make both values integers.
    /// </summary>
    private string InsertValues(string values)
    {
        var columns = ColumnAssignment.Listed(output);
        Insert(ValuesTable, columns.ConvertAll(column => column with { Type = ImplicitCast.AsText(new(column.ValueType)) }), values);

        // That insert has dropped the fields that a struct lacks. A cast of the whole value's text fails on them.
        var structs = columns.FindAll(column => column.Type.Contains("STRUCT(", StringComparison.Ordinal));
        if (structs.Count > 0)
        {
            Insert(TextsTable, columns.ConvertAll(column => column with { Type = FileColumn.Text }), values);
            var checks = from column in structs
                         let name = SqlText.Identifier(column.Name)
                         let shape = new SqlType(column.Type).With(_ => FileColumn.Text, _ => FileColumn.Text).ToLowerInvariant()
                         let isLost = $"{name} IS NOT NULL AND try(lower({name})::{shape}) IS NULL"
                         select $"count(CASE {new ImplicitCast(column).Refuse(isLost, name, "a field")}END)";
            Database.Rows(database, $"SELECT {string.Join(", ", checks)} FROM {TextsTable}", _ => 0);
        }

        command.Parameters.Clear();
        var items = from column in columns
                    let name = SqlText.Identifier(column.Name)
                    select LostPart.IsNumber(column.Type)
                        ? $"CASE {name} WHEN 'true' THEN '1' WHEN 'false' THEN '0' ELSE {name} END AS {name}"
                        : name;
        return $"FROM (SELECT {string.Join(", ", items)} FROM {ValuesTable})";
    }

    private void Insert(string table, List<TargetColumn> columns, string values)
    {
        var definitions = columns.Select(column => $"{SqlText.Identifier(column.Name)} {column.Type}");
        Database.Run(database, $"CREATE TEMP TABLE {table} ({string.Join(", ", definitions)})");

        // DuckDB converts each value by itself only if VALUES directly follows the table's name.
        command.CommandText = values.Insert(SqlToken.Verb(values).Start, $"INSERT INTO {table}\n");
        try
        {
            command.ExecuteNonQuery();
        }
        catch (DuckDBException e) when (e.Message.Contains("values were supplied", StringComparison.Ordinal))
        {
            throw ColumnAssignment.WrongCount(columns.Select(column => column.Name), "another number of");
        }
    }
}
