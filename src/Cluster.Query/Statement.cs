using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Uses DuckDB's parser to verify, before anything runs, that SQL text is a single read-only query.</summary>
internal static partial class Statement
{
    private static readonly TextCache<CheckedQuery> Known = new();

    private static readonly JsonDocumentOptions Deep = new() { MaxDepth = QueryTree.MaxDepth };

    /// <summary>Checks a query, and returns its tables and parameters.</summary>
    /// <param name="database">Any connection.</param>
    /// <param name="text">The query.</param>
    /// <exception cref="QueryException">The text is not exactly one valid query.</exception>
    public static CheckedQuery Check(DuckDBConnection database, string text) => Known.Get(text, () => Parse(database, text));

    /// <summary>Returns a text that a user wrote, unless it exceeds a limit. The queries that Cluster derives from it may.</summary>
    /// <exception cref="QueryException">The text is too large.</exception>
    public static string Limited(string text) => StatementLimits.Refusal(text) is { } refusal ? throw new QueryException(refusal) : text;

    private static CheckedQuery Parse(DuckDBConnection database, string text)
    {
        // DuckDB cannot serialize EXPLAIN. The explained statement must be a query, because EXPLAIN ANALYZE runs it.
        var skipped = Explain().Match(text).Length;
        using var command = database.CreateCommand();
        command.CommandText = "SELECT json_serialize_sql($text::VARCHAR)::VARCHAR";
        command.Parameters.Add(new DuckDBParameter("text", text[skipped..]));

        // DuckDB serializes a literal such as 1e400 as invalid JSON.
        var tree = ((string)command.ExecuteScalar()!)
            .Replace("\"value\":Infinity", "\"value\":1e999", StringComparison.Ordinal)
            .Replace("\"value\":-Infinity", "\"value\":-1e999", StringComparison.Ordinal);
        using var parsed = JsonDocument.Parse(tree, Deep);
        var root = parsed.RootElement;
        if (root.GetProperty("error").GetBoolean())
        {
            throw new QueryException(
                root.GetProperty("error_type").GetString() == "parser" ? SyntaxError(root, text, skipped) : NoQuery(text));
        }

        if (root.GetProperty("statements").GetArrayLength() != 1)
            throw new QueryException("Give one query at a time: the text has several, or none.");

        var tables = new HashSet<string>(StringComparer.Ordinal);
        var used = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        var defined = new List<string>();
        Visit(database, root, tables, used, defined);
        return new CheckedQuery(skipped > 0 ? null : tree, tables, used, defined);
    }

    private static string NoQuery(string text) => Pivot().IsMatch(text)
        ? "PIVOT needs the list of its values here: PIVOT ... ON column IN ('a', 'b') USING ..."
        : "Only queries are answered: SELECT, FROM, WITH ... SELECT, VALUES, DESCRIBE and SUMMARIZE. "
            + "A query cannot write, load, attach or set anything.";

    private static string SyntaxError(JsonElement error, string text, int skipped)
    {
        var message = error.GetProperty("error_message").GetString()
            + (AsOf().IsMatch(text) ? ". To read an earlier version, write AT (VERSION => 3) or AT (TIMESTAMP => ...)."
                : text.StartsWith("DESCRIBE DETAIL ", StringComparison.OrdinalIgnoreCase) ? ". Use SHOW CREATE TABLE or DESCRIBE HISTORY."
                : "");
        return error.TryGetProperty("position", out var position)
            && int.TryParse(position.GetString(), CultureInfo.InvariantCulture, out var at)
            ? QueryPlace.Describe(message, text, at + skipped)
            : message;
    }

    private static void Visit(
        DuckDBConnection database, JsonElement node, HashSet<string> tables, HashSet<string> parameters, List<string> defined)
    {
        if (node.ValueKind == JsonValueKind.Array)
        {
            foreach (var item in node.EnumerateArray())
                Visit(database, item, tables, parameters, defined);
        }
        else if (node.ValueKind == JsonValueKind.Object)
        {
            if (node.TryGetProperty("function_name", out var function))
                AllowedFunctions.CheckScalar(function.GetString()!);

            if (node.TryGetProperty("function", out var call) && CheckTableFunction(database, call) is { } inner)
            {
                tables.UnionWith(inner.Tables);
                defined.AddRange(inner.Defined);
            }

            if (node.TryGetProperty("table_name", out var table) && table.GetString() is { Length: > 0 } name)
                tables.Add(name);

            if (node.TryGetProperty("class", out var kind) && kind.ValueKind == JsonValueKind.String && kind.ValueEquals("PARAMETER"))
                parameters.Add(node.GetProperty("identifier").GetString()!);

            if (node.TryGetProperty("cte_map", out var with))
                defined.AddRange(with.GetProperty("map").EnumerateArray().Select(entry => entry.GetProperty("key").GetString()!));

            foreach (var property in node.EnumerateObject())
                Visit(database, property.Value, tables, parameters, defined);
        }
    }

    /// <summary>Checks a call in FROM. Returns the query that it runs; null when it runs none.</summary>
    private static CheckedQuery? CheckTableFunction(DuckDBConnection database, JsonElement call)
    {
        var name = call.GetProperty("function_name").GetString()!;
        AllowedFunctions.CheckTable(name);
        if (!name.Equals(AllowedFunctions.Query, StringComparison.OrdinalIgnoreCase))
            return null;

        return call.GetProperty("children").EnumerateArray().ToList() is [var argument]
            && argument.GetProperty("class").ValueEquals("CONSTANT")
            && argument.GetProperty("value").TryGetProperty("value", out var text) && text.ValueKind == JsonValueKind.String
            ? Parse(database, Limited(text.GetString()!))
            : throw new QueryException("query(...) takes one text in quotes here: only queries are answered, and a computed text cannot be "
                + "checked beforehand. Send the text itself as the query.");
    }

    [GeneratedRegex(@"^\s*EXPLAIN\s+(ANALYZE\s+)?", RegexOptions.IgnoreCase)]
    private static partial Regex Explain();

    [GeneratedRegex(@"\b(VERSION|TIMESTAMP)\s+AS\s+OF\b", RegexOptions.IgnoreCase)]
    private static partial Regex AsOf();

    [GeneratedRegex(@"\bPIVOT(_WIDER)?\b", RegexOptions.IgnoreCase)]
    private static partial Regex Pivot();
}

/// <summary>A query that only reads.</summary>
/// <param name="Tree">DuckDB's parse tree; null for EXPLAIN.</param>
/// <param name="Tables">The names of the tables that it reads.</param>
/// <param name="Parameters">The names of the values that it needs.</param>
/// <param name="Defined">The names of the tables that it defines with WITH.</param>
internal sealed record CheckedQuery(
    string? Tree, IReadOnlySet<string> Tables, IReadOnlySet<string> Parameters, IReadOnlyList<string> Defined)
{
    /// <exception cref="QueryException">The supplied parameters differ from those that the query uses.</exception>
    public void CheckParameters(IReadOnlyCollection<string> given)
    {
        if (Parameters.Except(given, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } missing)
            throw new QueryException($"The query has a parameter ${missing}, for which there is no value.");

        if (given.FirstOrDefault(name => !Parameters.Contains(name)) is { } unused)
        {
            throw new QueryException(
                $"There is a value for ${unused}, which the query does not use. Within quotes ${unused} is text: leave the quotes out.");
        }
    }
}
