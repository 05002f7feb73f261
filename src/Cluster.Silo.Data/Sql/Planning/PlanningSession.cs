using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Shared;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Sql.Workers;
using Cluster.Sql;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Planning;

/// <summary>Runs the DuckDB queries needed to plan one query. They are subject to the ordinary query limits.</summary>
internal sealed partial class PlanningSession(
    QueryWorkers workers, Func<QueryBinder> newBinder, string folder, CancellationToken cancellationToken)
{
    private readonly Dictionary<string, IReadOnlyList<ResultColumn>> _tables = [];
    private readonly Dictionary<string, SqlTable> _answers = [];

    public List<string> Warnings { get; } = [];

    /// <summary>Declares a table for later planning queries, and returns a node that refers to it.</summary>
    public JsonObject Declare(string name, IReadOnlyList<ResultColumn> columns)
    {
        _tables[name] = columns;
        var table = Tree.Table(name);
        table["column_name_alias"] = new JsonArray();
        table[QueryAnalysis.Files] = JsonSerializer.SerializeToNode(new TableFiles("", [], [], columns));
        return table;
    }

    public async Task<JsonObject> ParseAsync(string text)
    {
        // DuckDB serializes a literal such as 1e400 as invalid JSON.
        var tree = ((string)(await RowAsync($"SELECT json_serialize_sql({SqlText.Quoted(text)})::VARCHAR").ConfigureAwait(false))[0]!)
            .Replace("\"value\":Infinity", "\"value\":1e999", StringComparison.Ordinal)
            .Replace("\"value\":-Infinity", "\"value\":-1e999", StringComparison.Ordinal);
        if (!QueryTree.IsAnalysable(tree))
            throw Refusal.Of("it is nested too deeply", "Simplify its longest expression.");

        var parsed = JsonNode.Parse(tree, documentOptions: new JsonDocumentOptions { MaxDepth = QueryTree.MaxDepth })!;
        if (parsed.Text("error_type") == "parser")
        {
            var message = parsed.Text("error_message")!;
            if (PatternClause().IsMatch(text))
            {
                throw Refusal.Of(
                    $"MATCH_RECOGNIZE is not supported ({message})", "Detect patterns in a C# stream, with KeyBy(...).Process(...).");
            }

            if (NamedOffset().IsMatch(text))
                throw Refusal.Of($"OFFSET is a keyword ({message})", "Give a window's offset after its size, without a name.");

            throw new TableException(int.TryParse(parsed.Text("position"), CultureInfo.InvariantCulture, out var at)
                ? QueryPlace.Describe(message, text, at)
                : message);
        }

        return parsed["statements"] is JsonArray and [{ } only]
            ? only["node"]!.DeepClone().AsObject()
            : throw Refusal.Of("it is not a single SELECT", "Give one query after AS.");
    }

    public async Task<string> TextAsync(JsonObject query) => (string)(await RowAsync(
        $"SELECT json_deserialize_sql({SqlText.Quoted(QueryTree.ToStatement(query))}::JSON)").ConfigureAwait(false))[0]!;

    public async Task<string> ExpressionAsync(JsonNode expression) =>
        (await TextAsync(QueryTree.Select([expression.Named("")], new JsonObject { ["type"] = "EMPTY" })).ConfigureAwait(false))
            ["SELECT ".Length..];

    public async Task<IReadOnlyList<ResultColumn>> DescribeAsync(JsonObject query) =>
        await DescribeAsync(await TextAsync(query).ConfigureAwait(false)).ConfigureAwait(false);

    /// <summary>Describes the user's whole query with its source types, and checks it. The worker does not check a DESCRIBE.</summary>
    public async Task<IReadOnlyList<ResultColumn>> CheckAsync(JsonObject query)
    {
        var typed = _tables.Values.SelectMany(columns => columns).Where(column => column.SourceType is not null).ToList();
        var check = new SourceTypeCheck(table => _tables.GetValueOrDefault(table.Text("table_name") ?? ""));
        if (typed.Count > 0 && check.Follow(query) is { } refusal)
            throw new TableException(refusal);

        var text = await TextAsync(query).ConfigureAwait(false);
        var result = Columns(await QueryAsync($"FROM ({Description(text)})").ConfigureAwait(false));
        if (!check.IsComplete && typed.Find(column => column.SourceType != SourceType.Padded && MayRead(column.Name)) is { } doubtful)
            throw new TableException(SourceTypeCheck.Refusal(doubtful.Name, new(doubtful.SourceType!), "use it in a query of this form"));

        return check.IsComplete ? [.. result.Zip(check.Shown, (column, shown) => column with { SourceType = shown.Type?.Text })] : result;

        bool MayRead(string column) => SqlToken.Read(text).Any(token => SqlText.IsSameName(token.Value, column))
            || query.Nodes().Any(node => node.Class() == "STAR");
    }

    /// <summary>The columns of a query over the declared tables.</summary>
    public async Task<IReadOnlyList<ResultColumn>> DescribeAsync(string query) =>
        Columns(await QueryAsync(Description(query)).ConfigureAwait(false));

    private string Description(string query)
    {
        var tables = _tables.Select(table => $"{SqlText.Identifier(table.Key)} AS (SELECT "
            + $"{string.Join(", ", table.Value.Select(column => $"NULL::{column.Type} AS {SqlText.Identifier(column.Name)}"))})");

        // As a subquery, it would have its repeated column names changed.
        var rest = query.StartsWith("WITH ", StringComparison.Ordinal) ? $", {query["WITH ".Length..]}" : query;
        return $"DESCRIBE WITH {string.Join(", ", tables)} {rest}";
    }

    public async Task<IReadOnlyList<object?>> RowAsync(string query) => (await QueryAsync(query).ConfigureAwait(false)).Rows[0];

    /// <summary>Runs a query over files and tables, and returns its rows as a file; null if they exceed the limit.</summary>
    public async Task<(IReadOnlyList<ResultColumn> Columns, byte[] Rows)?> CopyAsync(string query, long maxBytes)
    {
        var question = Question(query);
        var names = await workers.AskAsync(question, request => request with { OnlyNames = true }, cancellationToken).ConfigureAwait(false);
        var bound = await newBinder().BindAsync(question, Checked(names), cancellationToken).ConfigureAwait(false);
        if (bound.StreamViews is [var view, ..])
        {
            throw Refusal.Of(
                $"it joins {view.Name}, a view that another stream keeps changing",
                $"Read it with follow_view('{view.Name}'), or copy it with CREATE TABLE ... AS.");
        }

        question = bound.Question;
        var described = await AskAsync(question with { Text = $"DESCRIBE {question.Text}{SourceType.Request}" }).ConfigureAwait(false);
        var types = Columns(described).ConvertAll(column => column with { SourceType = SourceType.Parse(column.Type)?.Text });
        string[] columns = [.. types.Select(column => column.Name)];
        return await workers.UseAsync(question, StoreAsync, error => throw new TableException(error), cancellationToken)
            .ConfigureAwait(false);

        async Task<(IReadOnlyList<ResultColumn>, byte[])?> StoreAsync(QueryWorker worker, WorkerRequest request, CancellationToken stop)
        {
            var frame = await worker.AskAsync(request with { StoreAs = columns, StoreBytes = maxBytes }, stop).ConfigureAwait(false);
            if (frame.Kind == WorkerFrameKind.Failure && frame.Content.AsSpan().StartsWith("A part of the query gives more than"u8))
                return null;

            var path = JsonSerializer.Deserialize<string[]>(Checked(frame).Content)![0];
            Warnings.AddRange(frame.Warnings ?? []);
            try
            {
                // The types come from the copy: reading all rows of a text file can widen those that its sample had.
                var describe = request with { Text = "DESCRIBE FROM \"cluster copy\"", Stored = [new RowsFile("cluster copy", path)] };
                var stored = await worker.AskAsync(describe, stop).ConfigureAwait(false);
                var rows = await File.ReadAllBytesAsync(path, stop).ConfigureAwait(false);
                var typed = Columns(SqlTable.Read(Checked(stored).Content))
                    .Zip(types, (column, source) => column with { SourceType = source.SourceType });
                return rows.Length > maxBytes ? null : ([.. typed], rows);
            }
            finally
            {
                Disk.DeleteFolder(Path.GetDirectoryName(path)!);
            }
        }
    }

    private static List<ResultColumn> Columns(SqlTable description) =>
        [.. description.Rows.Select(row => new ResultColumn((string)row[0]!, (string)row[1]!))];

    /// <summary>Throws a failure without the line that it quotes, which is not the user's text.</summary>
    private static WorkerFrame Checked(WorkerFrame frame) => frame.Kind == WorkerFrameKind.Failure
        ? throw new TableException(Encoding.UTF8.GetString(frame.Content).Split("\n\nLINE ")[0])
        : frame;

    private SqlQuestion Question(string text) => new(text, new byte[sizeof(int)], folder, int.MaxValue);

    private async Task<SqlTable> QueryAsync(string query) =>
        _answers[query] = _answers.GetValueOrDefault(query) ?? await AskAsync(Question(query)).ConfigureAwait(false);

    private async Task<SqlTable> AskAsync(SqlQuestion question) =>
        SqlTable.Read(Checked(await workers.AskAsync(question, request => request, cancellationToken).ConfigureAwait(false)).Content);

    [GeneratedRegex(@"\bMATCH_RECOGNIZE\s*\(", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex PatternClause();

    [GeneratedRegex(@"\bOFFSET\s*(=|:=)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex NamedOffset();
}
