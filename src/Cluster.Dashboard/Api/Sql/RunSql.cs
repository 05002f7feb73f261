using System.Text.Json;
using Cluster.Sql;

namespace Cluster.Dashboard.Api;

/// <summary>A query over files that the silos can read.</summary>
internal sealed record RunSql
{
    /// <summary>
    /// The query in DuckDB's SQL, with $name for parameters. A file, folder or glob in single quotes can be used as a table.
    /// </summary>
    public required string Query { get; init; }

    /// <summary>
    /// The parameters by name, without the $: null, booleans, numbers, strings and lists of these. They never become part of the SQL text.
    /// </summary>
    public IReadOnlyDictionary<string, JsonElement> Parameters { get; init; } = new Dictionary<string, JsonElement>();

    /// <summary>The maximum number of rows to return; unlimited by default.</summary>
    public int? MaxRows { get; init; }

    /// <summary>Whether the text may be a statement that writes, such as CREATE TABLE or INSERT; false by default.</summary>
    public bool Write { get; init; }

    /// <exception cref="ArgumentException">The request is invalid.</exception>
    public SqlQuery ToQuery(string? folder)
    {
        if (string.IsNullOrWhiteSpace(Query))
            throw new ArgumentException("query is empty. Give one such as SELECT * FROM '/data/sales.csv'.");

        if (MaxRows < 0)
            throw new ArgumentException($"maxRows is {MaxRows}; it must be 0 or more.");

        var query = SqlQuery.FromText(
            Query, Parameters.ToDictionary(parameter => parameter.Key, parameter => Value(parameter.Key, parameter.Value)));
        (query.MaxRows, query.Folder) = (MaxRows, folder);
        return query.Writes && !Write
            ? throw new ArgumentException("Only queries are answered by default. To run a statement that writes, add \"write\": true.")
            : query;
    }

    private static object? Value(string name, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => null,
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        JsonValueKind.String => value.GetString(),
        JsonValueKind.Number => value.TryGetInt64(out var whole) ? whole : value.GetDouble(),
        JsonValueKind.Array => List([.. value.EnumerateArray().Select(item => Value(name, item))]),
        _ => throw new ArgumentException(
            $"parameters.{name} is an object; it must be null, true, false, a number, a string or a list of these."),
    };

    /// <summary>A SQL list has one element type, so a JSON list that mixes 1 and 2.5 becomes a list of doubles.</summary>
    private static List<object?> List(List<object?> items) =>
        items.Exists(item => item is double) ? items.ConvertAll(item => item is long whole ? (double)whole : item) : items;
}
