using System.Text.Json.Nodes;
using Cluster.Data.Pipelines;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>Turns a call of <c>watermark</c>, <c>tumble</c>, <c>hop</c> or <c>session</c> into a relation.</summary>
internal sealed class EventTimeBinder(PlanningSession session, Expressions expressions, JsonObject call, Scope scope)
{
    public const string Usage = "Write tumble(rows, time, size), hop(rows, time, every, size), session(rows, time, gap, key => column) "
        + "or watermark(source, time, lateness => INTERVAL 5 SECOND). An offset may follow a size. "
        + "A window over a source also takes lateness, and then idle.";

    private readonly string _function = call["function"].Text("function_name")!;
    private readonly ILookup<string, JsonNode> _arguments =
        QueryTree.Options(call).ToLookup(option => option.Name.ToUpperInvariant(), option => option.Value);

    public static bool IsTimestamp(string type) => type is "TIMESTAMP" or "TIMESTAMP WITH TIME ZONE";

    public async Task<(Relation Rows, string[] Columns)> BindAsync(JsonObject table)
    {
        var unnamed = _arguments[""].ToList();
        Check(unnamed.Count);
        var type = (await session.DescribeAsync(QueryTree.Select([unnamed[0].DeepClone()], table.DeepClone())))[0].Type;
        var (rows, value) = (scope.Rows, scope.Resolve(unnamed[0]));
        var micros = await TimeWindows.TimeAsync(unnamed[0], table, session);
        if (!IsTimestamp(type) || Expressions.ColumnOf(value) is not { } time)
        {
            time = _function != "watermark" ? expressions.NewColumn() : throw Refusal.Of(
                "the time of a watermark must be a TIMESTAMP or TIMESTAMPTZ column", "Give it that type in columns = {...}.");
            rows = new Projection(
                rows, new() { [time] = $"make_timestamp({TimeWindows.MicrosOf(await expressions.TextAsync(value), type)})" });
        }

        if (await OptionAsync("lateness") is { } lateness)
        {
            SetWatermark(new(micros, lateness, await OptionAsync("idle")), table);
            rows = new Projection(rows, []) { NewLags = new() { [time] = 0 } };
        }

        string[] columns = [.. scope.Columns.Select(column => column.Column)];
        if (_function == "watermark")
            return (rows, columns);

        var (start, end) = (expressions.NewColumn(), expressions.NewColumn());
        var (size, every, offset) = await TimeWindows.SizesAsync(_function, unnamed, session);
        if (_function == "session")
            return (await SessionsAsync(rows, time, start, end, size), [.. columns, start, end]);

        var starts = TimeWindows.StartOf($"epoch_us({time})", size, every, offset);
        rows = new Projection(rows, new() { [start] = starts }) { Unnested = [start] };
        rows = new Projection(rows, new() { [end] = $"{start} + {TimeWindows.Interval(size)}" })
        {
            NewLags = rows.Lags.TryGetValue(time, out var lag) ? new() { [start] = lag + size - 1, [end] = lag - 1 } : [],
        };
        return (rows, [.. columns, start, end]);
    }

    private void Check(int unnamed)
    {
        string[] options = ["LATENESS", "IDLE", _function == "session" ? "KEY" : ""];
        var namesWrongOption = _arguments.Any(named => named.Key != "" && (!options.Contains(named.Key) || named.Count() > 1));
        var lacksLateness = !_arguments.Contains("LATENESS") && (_arguments.Contains("IDLE") || _function == "watermark");
        var hasWrongArguments = !TimeWindows.TakesUnnamed(_function, unnamed) || namesWrongOption || lacksLateness;
        if (hasWrongArguments || _arguments.SelectMany(values => values).SelectMany(Tree.Nodes).Any(TimeWindows.NeedsOtherRows))
            throw Refusal.Of($"{_function} does not take these arguments", Usage);

        if (_function != "watermark" && TimeWindows.Columns.FirstOrDefault(name => scope.Find(null, name) is not null) is { } taken)
            throw Refusal.Of($"the rows of {_function} already have a column {taken}", "Rename it with AS.");
    }

    private async Task<TimeSpan?> OptionAsync(string name) => _arguments[name.ToUpperInvariant()].FirstOrDefault() is { } value
        ? TimeSpan.FromMicroseconds(await TimeWindows.SpanAsync(value, name, session))
        : null;

    private void SetWatermark(ClosingWindows watermark, JsonObject table)
    {
        if (table.Type() != "BASE_TABLE" || scope.Rows is not Scan { Source: var source })
        {
            throw Refusal.Of(
                "lateness belongs to a source", "Move it to watermark(follow('...'), time, lateness => ...) inside the subquery.");
        }

        if (!source.HasEvents)
            throw Refusal.Of($"the rows of {source.Source.Name} can change at any time, so its windows never close", "Remove lateness.");

        if ((source.Watermark ??= watermark) != watermark)
            throw Refusal.Of($"{source.Source.Name} has two different watermarks", "Give each use the same time, lateness and idle.");
    }

    private async Task<Relation> SessionsAsync(Relation rows, string time, string start, string end, long gap)
    {
        var given = _arguments["KEY"].SelectMany(key => key.Text("function_name") == "row" ? key.Items("children") : [key.AsObject()]);
        var (input, keys) = await expressions.ProjectAsync(rows, given.Select(scope.Resolve));
        var (first, micros, over) =
            (expressions.NewColumn(), $"epoch_us({time})", $"OVER ({StepWriter.Clause("PARTITION BY", keys)} ORDER BY {time})");
        var same = StepWriter.Clause("PARTITION BY", [.. keys, start]);
        Dictionary<string, string>[] layers =
        [
            new() { [first] = FormattableString.Invariant($"if({micros} - lag({micros}) {over} < {gap}, NULL, {micros})") },
            new() { [start] = $"if({micros} IS NULL, NULL, make_timestamp(max({first}) {over}))" },
            new() { [end] = $"make_timestamp(max({micros}) OVER ({same})) + {TimeWindows.Interval(gap)}" },
        ];
        return new Partitioning(input, keys, layers) { Sessions = input.Lags.ContainsKey(time) ? (time, end, gap) : null };
    }
}
