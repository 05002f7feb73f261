using System.Text.Json.Nodes;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>Turns the clauses of one query after WHERE into relations, in the order in which SQL applies them.</summary>
internal sealed class SelectBinder(Expressions expressions, JsonObject query, Scope scope)
{
    private Relation _rows = scope.Rows;

    /// <summary>The select list, then DISTINCT ON, ORDER BY and QUALIFY. Each clause replaces what it computes by a column.</summary>
    private List<JsonObject> _values = [];

    /// <summary>Whether a query has a row for each row that passes its WHERE.</summary>
    public static bool OnlyFilters(JsonObject select)
    {
        if (select.Type() != "SELECT_NODE")
            return false;
        var dropsRows = select["having"] is not null || select["qualify"] is not null || select.Modifier("LIMIT_MODIFIER") is not null;
        if (dropsRows || select.Items("group_expressions").Any())
            return false;
        return !select["select_list"].Nodes().Any(node => SafeFunctions.IsAggregate(node) || node.IsUnnest());
    }

    /// <param name="columns">The query's columns, as DuckDB describes them.</param>
    /// <param name="where">Applies WHERE, which may use the aliases of the select list. Null for a union.</param>
    public async Task<(Relation Rows, string[] Columns)> BindAsync(IReadOnlyList<ResultColumn> columns, Func<Task<Relation>>? where = null)
    {
        var items = query.Items("select_list").DefaultIfEmpty(QueryTree.Star()).SelectMany(scope.Expand).ToList();
        if (items.Count != columns.Count)
            throw Refusal.Of("it expands a struct into columns", "Select the fields by name.");

        _rows = where is null ? _rows : await where();
        var (distinct, limit) = (query.Modifier("DISTINCT_MODIFIER"), query.Modifier("LIMIT_MODIFIER"));
        var on = distinct?.Items("distinct_on_targets").SelectMany(ResolveOutput).ToList() ?? [];
        var needsOrder = on.Count > 0 || limit is not null;
        var orders = (needsOrder ? query.Modifier("ORDER_MODIFIER")?.Items("orders") ?? throw Unordered() : [])
            .SelectMany(order => ResolveOutput(order["expression"]!.AsObject()), (order, value) => (Value: value, Way: WayOf(order)))
            .ToList();
        _values = [.. items, .. on, .. orders.Select(order => order.Value), scope.Resolve(query["qualify"] ?? Tree.Null())];

        await AggregateAsync(items);
        await ComputeWindowsAsync();
        _rows = query["qualify"] is null ? _rows : new Filter(_rows, await expressions.TextAsync(_values[^1]));
        (_rows, var all) = await expressions.ProjectAsync(_rows, _values[..^1]);
        var (outputs, keys) = (all[..items.Count], all[items.Count..^orders.Count]);
        var sorted = all[^orders.Count..].Zip(orders, (column, order) => (Column: column, order.Way))
            .Concat(outputs.Select(column => (Column: column, Way: ""))).ToList();
        if (keys.Length > 0)
            KeepFirst(keys, sorted, 0, 1);
        else if (distinct is not null)
            _rows = new Aggregation(_rows, [.. outputs.Distinct()], []);

        if (limit is not null)
            KeepFirst([], sorted, NumberOf(limit["offset"]) ?? 0, NumberOf(limit["limit"]) ?? int.MaxValue);

        return (_rows, outputs);

        // These clauses prefer the names of the result to those of the tables.
        IEnumerable<JsonObject> ResolveOutput(JsonObject value) => value.Class() == "STAR" ? items
            : value.IntegerValue() is { } place ? [items[(int)place - 1]]
            : value.PlainColumn() is { } name && (scope.Aliases.GetValueOrDefault(name)
                ?? items.Where((_, i) => SqlText.IsSameName(columns[i].Name, name)).FirstOrDefault()) is { } item ? [item]
            : [scope.Resolve(value)];
    }

    private static TableException Unordered() =>
        Refusal.Of("LIMIT and DISTINCT ON without ORDER BY depend on the order in which rows arrive", "Add ORDER BY.");

    private static long? NumberOf(JsonNode? value) =>
        value is null ? null : value.IntegerValue() ?? throw Refusal.Of("its LIMIT or OFFSET is computed", "Write a number.");

    private static string WayOf(JsonObject order) => (order.Type() == "DESCENDING" ? " DESC" : "")
        + (order.Text("null_order")?.EndsWith("FIRST", StringComparison.Ordinal) == true ? " NULLS FIRST" : "");

    /// <summary>See <see cref="Partitioning.Order"/>.</summary>
    private static string? OrderOf(JsonObject call)
    {
        var looksBack = call.Type() switch
        {
            "WINDOW_ROW_NUMBER" or "WINDOW_RANK" or "WINDOW_RANK_DENSE" => true,
            "WINDOW_LAG" => call["offset_expr"] is null || call["offset_expr"]!.IntegerValue() >= 0,
            "WINDOW_AGGREGATE" or "WINDOW_FIRST_VALUE" or "WINDOW_LAST_VALUE" =>
                call.Text("end") is "CURRENT_ROW_RANGE" or "CURRENT_ROW_ROWS",
            _ => false,
        };
        return looksBack && call.Items("orders").FirstOrDefault() is { } first && WayOf(first) is ""
            ? Expressions.ColumnOf(first["expression"])
            : null;
    }

    private async Task AggregateAsync(List<JsonObject> items)
    {
        var having = query["having"] is { } condition ? scope.Resolve(condition) : null;
        var groups = query.Text("aggregate_handling") == "FORCE_AGGREGATES"
            ? items.FindAll(item => Expressions.HasColumns(item)
                && !item.NodesOutsideSubqueries().Any(node => SafeFunctions.IsAggregate(node) || node.Class() == "WINDOW"))
            : [.. query.Items("group_expressions")
                .Select(group => group.IntegerValue() is { } at ? items[(int)at - 1] : scope.Resolve(group))];
        var nodes = _values.Append(having).SelectMany(Tree.NodesOutsideSubqueries);
        var calls = nodes.Where(SafeFunctions.IsAggregate).DistinctBy(Expressions.KeyOf);
        var hasGrouping = groups.Count > 0 || having is not null || query["group_sets"] is JsonArray { Count: > 0 };
        if (!hasGrouping && !calls.Any())
            return;

        var (input, keys) = await expressions.ProjectAsync(_rows, groups);
        var sets = new GroupingSets(expressions, query, groups, (input, keys));
        var computed = groups.Zip(sets.Keys).Where(group => Expressions.HasColumns(group.First))
            .Select(group => (Expressions.KeyOf(group.First), group.Second)).DistinctBy(group => group.Item1).ToDictionary();
        var aggregates = new List<AggregateCall>();
        foreach (var (key, call) in calls.Select(call => (Expressions.KeyOf(call), sets.OverInput(call))))
        {
            var value = call.Items("children").DefaultIfEmpty(Tree.Constant(1)).ToList() is [var only] && !(bool)call["distinct"]!
                ? only.Named("")
                : null;
            value = value is not null && call["filter"] is { } filter ? Tree.If(filter.DeepClone(), value, Tree.Null()) : value;
            aggregates.Add(new(
                computed[key] = expressions.NewColumn(), call.Text("function_name")!, await expressions.TextAsync(call),
                value is null ? null : await expressions.TextAsync(value)));
        }

        var groupings = nodes.Where(node => node.Type() == "GROUPING_FUNCTION").DistinctBy(Expressions.KeyOf)
            .ToDictionary(call => computed[Expressions.KeyOf(call)] = expressions.NewColumn(), sets.ValueOf);

        // The name of a column that is not grouped can only mean an alias.
        var aliases = scope.Columns.Where(column => !keys.Contains(column.Column) && scope.Aliases.ContainsKey(column.Name))
            .DistinctBy(column => column.Column).ToDictionary(column => column.Column, column => scope.Aliases[column.Name]);
        if (having.NodesOutsideSubqueries().IntersectBy(groups.Select(Expressions.KeyOf), Expressions.KeyOf).SelectMany(Tree.Nodes)
            .Any(node => aliases.ContainsKey(Expressions.ColumnOf(node) ?? "")))
        {
            throw Refusal.Of("a name in HAVING is both an alias and a column", "Choose another alias.");
        }

        _values = _values.ConvertAll(value => Replace(value, computed, aliases));
        _rows = new EarlyTotals(expressions).Of(sets.Aggregate([.. aggregates]));
        _rows = groupings.Count == 0 ? _rows : new Projection(_rows, groupings);
        foreach (var part in Tree.Split(having is null ? null : Replace(having, computed, aliases)))
            _rows = await expressions.FilterAsync(_rows, part);
    }

    private static JsonObject Replace(JsonObject value, Dictionary<string, string> computed, Dictionary<string, JsonObject> aliases) =>
        computed.TryGetValue(Expressions.KeyOf(value), out var column) ? Scope.Reference(column)
        : aliases.TryGetValue(Expressions.ColumnOf(value) ?? "", out var item) ? Replace(item, computed, [])
        : Expressions.Rewrite(value, inner => Replace(inner, computed, aliases));

    private async Task ComputeWindowsAsync()
    {
        var computed = new Dictionary<string, string>();
        var calls = _values.SelectMany(Tree.NodesOutsideSubqueries).Where(node => node.Class() == "WINDOW").DistinctBy(Expressions.KeyOf);
        foreach (var alike in calls.GroupBy(call => string.Concat(call.Items("partitions").Select(Expressions.KeyOf))))
        {
            var (input, keys) = await expressions.ProjectAsync(_rows, alike.First().Items("partitions"));
            var layer = new Dictionary<string, string>();
            foreach (var call in alike)
                layer[computed[Expressions.KeyOf(call)] = expressions.NewColumn()] = await expressions.TextAsync(call);

            _rows = new Partitioning(input, keys, [layer], alike.Select(OrderOf).Distinct().ToList() is [var order] ? order : null);
        }

        _values = computed.Count == 0 ? _values : _values.ConvertAll(value => Replace(value, computed, []));
    }

    private void KeepFirst(string[] keys, List<(string Column, string Way)> orders, long offset, long count)
    {
        var (rank, first) = (expressions.NewColumn(), orders.Find(order => !keys.Contains(order.Column)));
        var call = $"row_number() OVER ({StepWriter.Clause("PARTITION BY", keys)} "
            + $"{StepWriter.Clause("ORDER BY", orders.Select(one => one.Column + one.Way))})";
        _rows = new Filter(
            new Partitioning(_rows, keys, [new() { [rank] = call }], first.Way is "" ? first.Column : null),
            FormattableString.Invariant($"{rank} > {offset} AND {rank} <= {(Int128)offset + count}"));
    }
}
