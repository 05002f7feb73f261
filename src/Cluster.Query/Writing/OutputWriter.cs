using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Runs a query once, and writes its rows as a <see cref="QueryOutput"/> asks.</summary>
/// <param name="database">The query's.</param>
/// <param name="command">Has the parameters of the query.</param>
/// <param name="output">What to write.</param>
/// <param name="folder">An empty folder for the files.</param>
internal sealed class OutputWriter(DuckDBConnection database, DuckDBCommand command, QueryOutput output, string folder)
{
    private const string SingleFile = "rows";
    private const string ValuesTable = "\"cluster values\"";

    private readonly List<string> _warnings = [];

    /// <summary>Writes the files and moves them to the silo's folder. Returns <see cref="WrittenRows"/> as JSON.</summary>
    public static byte[] Write(DuckDBConnection database, DuckDBCommand command, string text, WorkerRequest request, StoredRows stored)
    {
        var output = JsonSerializer.Deserialize<QueryOutput>(request.Output)!;

        // Each attempt at the query has its own folder. They are deleted with the other files of the request.
        var folder = Directory.CreateDirectory(Path.Combine(stored.Folder, Guid.NewGuid().ToString("N"))).FullName;
        var writer = new OutputWriter(database, command, output, folder);
        var limit = new FolderLimit(folder, request.SpillBytes, TimeSpan.FromSeconds(1),
            $"The statement writes more than {request.SpillBytes >> 20:N0} MiB, which is as much as a silo stages on its disk. "
            + "Write the rows with several statements, or raise Cluster:Sql:SpillBytes of the silos.");
        var written = limit.Run(command, () => output.Format is null ? writer.WriteTable(text) : writer.WriteFile(text));
        Directory.Move(folder, output.Folder);
        return JsonSerializer.SerializeToUtf8Bytes(written);
    }

    /// <summary>The query keeps lines of its own, so that it may end with a comment and errors quote only its text.</summary>
    private static string From(string query) => $"FROM (\n{query}\n)";

    private static string Names(IEnumerable<string> names) => string.Join(", ", names.Select(Database.Identifier));

    private IReadOnlyList<ResultColumn> ColumnsOf(string rows) =>
        ResultColumns.Of(database, rows, command.Parameters.Cast<DuckDBParameter>());

    private WrittenRows WriteFile(string query)
    {
        var rows = From(query);
        if (output.Format == QueryOutput.Parquet)
        {
            var values = ColumnsOf(rows).Select(column =>
                $"{Database.Identifier(column.Name)}::{StoredTypes.InParquet(column)} AS {Database.Identifier(column.Name)}");
            rows = $"SELECT {string.Join(", ", values)} {rows}";
        }

        var order = output.IsRepeatable && !IsSorted(query) ? " ORDER BY ALL" : "";
        var options = string.Concat(output.Options.Select(option => $", {option.Key} {Database.Quoted(option.Value)}"));
        command.CommandText =
            $"COPY ({rows}{order}) TO {Database.Quoted(Path.Combine(folder, SingleFile))} (FORMAT {output.Format}{options}, RETURN_FILES)";
        return new WrittenRows([new WrittenFile(SingleFile, (long)command.ExecuteScalar()!)], [], []);
    }

    private bool IsSorted(string query) =>
        Statement.Check(database, query).Tree is { } tree
        && JsonNode.Parse(tree, documentOptions: new() { MaxDepth = QueryTree.MaxDepth })!["statements"]![0]!["node"]!["modifiers"]!
            .AsArray().Any(modifier => (string?)modifier!["type"] == "ORDER_MODIFIER");

    private WrittenRows WriteTable(string query)
    {
        var rows = output.Matching == ColumnMatching.Values ? InsertValues(query) : From(query);
        var isNew = output.Into.Count == 0;
        var columns = isNew
            ? ColumnAssignment.ForNewTable(ColumnsOf(rows), output, _warnings)
            : ColumnAssignment.ForInsert(ColumnsOf(rows), output, _warnings);
        var targets = columns.ConvertAll(column => column.Target);
        var partitions = ColumnAssignment.Find(targets, output.PartitionBy);
        if (partitions.Count == targets.Count)
        {
            throw new QueryException("A table cannot be partitioned by all of its columns. Leave at least one out of PARTITIONED BY.");
        }

        // Random file names, because different partition values can share a folder, such as 'a' and 'A' on Windows.
        var layout = partitions.Count > 0 ? $"PARTITION_BY ({Names(partitions.Select(column => column.Name))})" : "FILE_SIZE_BYTES '128MB'";
        command.CommandText = $"COPY (SELECT {string.Join(", ", columns.Select(column => column.Sql))} {rows}) "
            + $"TO {Database.Quoted(folder)} "
            + $"(FORMAT parquet, {layout}, FILENAME_PATTERN '{{uuid}}', WRITE_BLOOM_FILTER false, RETURN_STATS)";
        try
        {
            return new WrittenRows(
                WrittenStatistics.Read(database, command, targets, folder),
                isNew ? targets.ConvertAll(column => StoredTypes.Describe(column.Name, new SqlType(column.Type))) : [],
                [.. _warnings.Distinct()]);
        }
        catch (DuckDBException e) when (partitions.Count > 0 && e.Message.StartsWith("Out of Memory Error", StringComparison.Ordinal))
        {
            throw new QueryException(
                "The statement needs more memory than it may use. Each partition that it writes has a buffer, so partition by columns "
                + "with fewer values, write fewer partitions per statement, or raise Cluster:Sql:MemoryBytes of the silos.");
        }
        catch (DuckDBException e) when (partitions.Count > 0 && e.Message.Contains("File name too long", StringComparison.Ordinal))
        {
            throw new QueryException("A partition value is too long for a folder name. Shorten it, or partition by another column.");
        }
    }

    /// <summary>As a query, VALUES ('007'), (1) would make both values integers before they reach a string column.</summary>
    private string InsertValues(string values)
    {
        var columns = ColumnAssignment.Listed(output).Select(column => $"{Database.Identifier(column.Name)} {column.Type}");
        Database.Run(database, $"CREATE TEMP TABLE {ValuesTable} ({string.Join(", ", columns)})");
        command.CommandText = $"INSERT INTO {ValuesTable}\n{values}";
        try
        {
            command.ExecuteNonQuery();
        }
        catch (DuckDBException e) when (e.Message.Contains("values were supplied", StringComparison.Ordinal))
        {
            throw ColumnAssignment.WrongCount(ColumnAssignment.Listed(output).Select(column => column.Name), "another number of");
        }

        command.Parameters.Clear();
        return $"FROM {ValuesTable}";
    }
}
