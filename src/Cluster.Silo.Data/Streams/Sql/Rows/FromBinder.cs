using System.Text.Json.Nodes;
using Cluster.Data.Pipelines;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>What becomes of events when a joined table gains their row later.</summary>
internal enum LaterRows
{
    Ignored,

    /// <summary>Events that a join drops wait for their row.</summary>
    Awaited,

    /// <summary>The result can change, so joins follow their tables.</summary>
    Followed,
}

/// <summary>Turns FROM, WHERE and UNION into relations.</summary>
internal sealed class FromBinder(PlanningSession session, StreamTree tree, LaterRows later)
{
    private readonly Expressions _expressions = new(session, tree);

    /// <summary>Returns a query's relation, and its columns in order.</summary>
    public async Task<(Relation Rows, string[] Columns)> BindAsync(JsonObject query)
    {
        if (!tree.HasSource(query) && await _expressions.ConstantAsync(query) is var constant)
            return (constant, constant.Names);

        var columns = await _expressions.DescribeAsync(query);
        if (query.Type() == "SET_OPERATION_NODE")
            return await new SelectBinder(_expressions, query, await UnionAsync(query, columns)).BindAsync(columns);

        var scope = await TableAsync(query["from_table"]!.AsObject());
        return tree.WindowCalls.TryGetValue(query, out var call)
            ? await new EventTimeBinder(session, _expressions, call, scope).BindAsync(query["from_table"]!.AsObject())
            : await new SelectBinder(_expressions, query, scope).BindAsync(columns, () => WhereAsync(query["where_clause"], scope));
    }

    private static Scope Named(Relation rows, JsonObject table, IEnumerable<ResultColumn> names, IEnumerable<string> columns) =>
        new(rows, [.. names.Zip(columns, (name, column) => new ScopeColumn(PartitionedTable.AliasOf(table), name.Name, column))]);

    /// <summary>Compares a value with the columns of a subquery.</summary>
    private static IEnumerable<JsonObject> Matches(string comparison, JsonObject value, string[] columns)
    {
        var others = Array.ConvertAll(columns, Scope.Reference);
        var isByColumn = others.Length > 1 && (comparison, value.Text("function_name")) is ("COMPARE_EQUAL", "row");
        return isByColumn
            ? value.Items("children").Zip(others, (one, other) => Tree.Compare(comparison, one.DeepClone(), other))
            : [Tree.Compare(comparison, value, others is [var only] ? only : Tree.Call("row", others))];
    }

    private async Task<Scope> TableAsync(JsonObject table)
    {
        if (table.Type() == "JOIN")
            return await JoinAsync(table);

        if (table.Type() == "EMPTY")
            return new(new ConstantRows("SELECT 1", [_expressions.NewColumn()]), []);

        var all = QueryTree.SelectAll(table.DeepClone());
        var names = await _expressions.DescribeAsync(all);
        if (tree.SourceOf(table) is { } source)
        {
            var scan = new Scan(source, source.Source.Columns.ToDictionary(_ => _expressions.NewColumn(), column => column.Name));
            return Named(scan, table, names, scan.Columns);
        }

        var (rows, columns) = await BindAsync(table.Type() == "SUBQUERY" ? table["subquery"]!["node"]!.AsObject()
            : tree.HasSource(table) ? throw Refusal.Of("a table function or VALUES reads a source", "Put the source in FROM.")
            : all);
        return Named(rows, table, names, columns);
    }

    /// <summary>Binds a table function that uses the columns to its left.</summary>
    private async Task<Scope> LateralAsync(JsonObject join, Scope left)
    {
        var table = join["right"]!.DeepClone().AsObject();
        var own = QueryTree.SelectAll(join.DeepClone());
        own["select_list"]![0]!["relation_name"] = PartitionedTable.AliasOf(table);
        var names = await _expressions.DescribeAsync(own);
        var call = await _expressions.TextAsync(left.Resolve(table["function"]!));
        var rows = new ConstantRows($"SELECT * FROM {call}", [.. names.Select(_ => _expressions.NewColumn())]);
        return Named(rows, table, names, rows.Names);
    }

    /// <summary>Binds joins that follow a comma, and begin with a function of the columns before it. The rows include these.</summary>
    private async Task<Scope> AfterCommaAsync(JsonObject comma, Scope before, JsonObject table)
    {
        if (table.Type() == "JOIN")
        {
            return table.Text("join_type") is "RIGHT" or "FULL"
                ? throw Refusal.Of("a table function is in a RIGHT or FULL join", "Call the function in a subquery.")
                : await JoinAsync(table, await AfterCommaAsync(comma, before, table["left"]!.AsObject()), before.Columns);
        }

        var pair = comma.DeepClone().AsObject();
        pair["right"] = table.DeepClone();
        var function = await LateralAsync(pair, before);
        return new(new JoinRelation("INNER", false, before.Rows, function.Rows, []), function.Columns);
    }

    private async Task<Scope> JoinAsync(JsonObject join)
    {
        var (left, right) = (await TableAsync(join["left"]!.AsObject()), join["right"]!.AsObject());
        if (join.Text("ref_type") != "CROSS" || right.Type() != "JOIN" || !BeginsLateral(right))
            return await JoinAsync(join, left, []);

        var after = await AfterCommaAsync(join, left, right);
        return new(after.Rows, [.. left.Columns, .. after.Columns]);

        static bool BeginsLateral(JsonNode table) =>
            table.Type() == "JOIN" ? BeginsLateral(table["left"]!) : Expressions.HasColumns(table["function"]);
    }

    /// <summary>Joins rows that are already bound. The condition may also name some columns before a comma.</summary>
    private async Task<Scope> JoinAsync(JsonObject join, Scope left, IReadOnlyList<ScopeColumn> before)
    {
        var (kind, isAsOf) = (join.Text("join_type")!, join.Text("ref_type") == "ASOF");
        if (isAsOf && (kind is not ("INNER" or "LEFT") || join["condition"] is null))
            throw Refusal.Of("it has this kind of ASOF JOIN", "Write ASOF JOIN or ASOF LEFT JOIN, with ON.");

        var right =
            await (Expressions.HasColumns(join["right"]!["function"]) ? LateralAsync(join, left) : TableAsync(join["right"]!.AsObject()));
        var shared = join.Text("ref_type") == "NATURAL"
            ? left.Columns.Where(column => !column.NeedsTable && right.Find(null, column.Name) is not null).Select(column => column.Name)
            : join["using_columns"]!.AsArray().Select(name => (string)name!);
        var pairs = shared.Select(name => (Left: left.Find(null, name)!, Right: right.Find(null, name)!)).ToList();

        List<ScopeColumn> columns = [.. left.Columns, .. right.Columns];
        var visible = new Scope(left.Rows, [.. columns, .. before]);
        var conditions = await ConditionsAsync(Tree.Split(join["condition"]).Select(visible.Resolve)
            .Concat(pairs.Select(
                pair => Tree.Compare("COMPARE_EQUAL", Scope.Reference(pair.Left.Column), Scope.Reference(pair.Right.Column)))));
        var isSymmetric = kind == "INNER" && !isAsOf;
        var beginsWithConstant = isSymmetric && left.Rows.IsConstant && !right.Rows.IsConstant;
        var isSwapped = kind == "RIGHT" || beginsWithConstant;
        var (outer, inner) = isSwapped ? (right.Rows, left.Rows) : (left.Rows, right.Rows);
        Relation rows = await FollowTableAsync(
            new(kind == "RIGHT" ? "LEFT" : kind, isAsOf, outer, inner, conditions), join[isSwapped ? "left" : "right"]!);
        if (kind is "SEMI" or "ANTI")
            return new(rows, left.Columns);

        foreach (var (first, second) in pairs)
        {
            var merged = kind == "FULL" ? _expressions.NewColumn() : (kind == "RIGHT" ? second : first).Column;
            rows = kind == "FULL" ? new Projection(rows, new() { [merged] = $"coalesce({first.Column}, {second.Column})" }) : rows;
            var place = columns.IndexOf(first);
            (columns[place], columns[columns.IndexOf(second)]) = (first with { NeedsTable = true }, second with { NeedsTable = true });
            columns.Insert(place, new(null, first.Name, merged));
        }

        return new(rows, columns);
    }

    /// <summary>Follows a joined table's changes if the result can change anyway, so that its sink needs nothing more.</summary>
    /// <param name="join">The join.</param>
    /// <param name="inner">The text of its right side.</param>
    private async Task<JoinRelation> FollowTableAsync(JoinRelation join, JsonNode inner)
    {
        var joinsEvents = join is { IsRowWise: true, Left: { IsAppendOnly: true, IsConstant: false } } && tree.HasCopy(inner);
        join = join with { LooksUp = joinsEvents && later != LaterRows.Ignored };
        var eventsFollow = joinsEvents && later == LaterRows.Followed;
        var givesFinalRows = (join.IsAppendOnly && !eventsFollow) || join.Lags.Count > 0;
        return givesFinalRows || join.IsConstant ? join : await FollowSidesAsync(join);
    }

    /// <summary>Makes sources of the tables in a join, if it has an equality.</summary>
    private async Task<JoinRelation> FollowSidesAsync(JoinRelation join)
    {
        if (join.IsAsOf || !join.Compared(condition => condition.IsEquality).Any())
            return join;

        var (left, right) = (await SideAsync(join.Left), await SideAsync(join.Right));
        return new(join.Kind, join.IsAsOf, left, right, join.Conditions) { LooksUp = join.LooksUp && right.IsConstant };

        async Task<Relation> SideAsync(Relation side) => side switch
        {
            ConstantRows rows => await tree.TryFollowAsync(rows) ?? side,
            JoinRelation { IsConstant: true } tables => await FollowSidesAsync(tables),
            _ => side,
        };
    }

    /// <summary>Follows the tables after commas, now that WHERE has given their joins a condition.</summary>
    private async Task<Relation> FollowCommasAsync(Relation rows)
    {
        if (rows is Filter filter)
            return new Filter(await FollowCommasAsync(filter.Input), filter.Condition);

        if (rows is not JoinRelation join)
            return rows;

        join = join.With(await FollowCommasAsync(join.Left), join.Right, join.Conditions);
        return join.Waits ? await FollowSidesAsync(join) : join;
    }

    private async Task<Condition[]> ConditionsAsync(IEnumerable<JsonObject> resolved)
    {
        var conditions = new List<Condition>();
        foreach (var condition in resolved)
            conditions.Add(await _expressions.ConditionAsync(condition));

        return [.. conditions];
    }

    /// <summary>Applies WHERE, in which IN and EXISTS become joins.</summary>
    private async Task<Relation> WhereAsync(JsonNode? where, Scope scope)
    {
        var rows = scope.Rows;
        foreach (var condition in Tree.Split(where))
        {
            var test = condition.Type() == "OPERATOR_NOT" ? condition.Items("children").Single() : condition;
            var query = test["subquery"]?["node"]?.AsObject();
            if (test.Text("subquery_type") == "EXISTS" && SelectBinder.OnlyFilters(query!))
            {
                var inner = await TableAsync(query!["from_table"]!.AsObject());

                // An alias of the subquery hides an outer column.
                var outer = scope.Columns.Select(column =>
                    query.Items("select_list").Any(item => SqlText.IsSameName(item.Text("alias"), column.Name))
                        ? column with { NeedsTable = true }
                        : column);
                var both = new Scope(rows, [.. inner.Columns, .. outer]);
                var byTime = Tree.Split(query["where_clause"]).Select(both.Resolve)
                    .ToLookup(part => CurrentTime.ClockIn(part) is not null);
                var found = inner.Rows;
                foreach (var part in byTime[true])
                    found = await _expressions.FilterAsync(found, part);

                rows = await FollowTableAsync(
                    new(test == condition ? "SEMI" : "ANTI", false, rows, found, await ConditionsAsync(byTime[false])), query);
            }
            else if (condition.Text("subquery_type") == "ANY" && (tree.HasSource(query!) || tree.HasCopy(query!)))
            {
                var (values, columns) = await BindAsync(query!);
                var matches = Matches(test.Text("comparison_type")!, scope.Resolve(test["child"]!), columns);
                rows = await FollowTableAsync(new("SEMI", false, rows, values, await ConditionsAsync(matches)), query!);
            }
            else
            {
                rows = await _expressions.FilterAsync(rows, scope.Resolve(condition));
            }
        }

        return later == LaterRows.Followed ? await FollowCommasAsync(rows) : rows;
    }

    private async Task<Scope> UnionAsync(JsonObject union, IReadOnlyList<ResultColumn> described)
    {
        if (union.Text("setop_type") != "UNION")
            throw Refusal.Of($"it has {union.Text("setop_type")}", "Use SELECT DISTINCT with EXISTS or NOT EXISTS.");

        string[] names = [.. described.Select(_ => _expressions.NewColumn())];
        var finalAt = _expressions.NewColumn();
        Relation rows = new Union(await SideAsync("left"), await SideAsync("right"), [.. names, finalAt]);
        return new(
            (bool)union["setop_all"]! ? rows : new Aggregation(rows, names, []),
            [.. described.Zip(names, (column, name) => new ScopeColumn(null, column.Name, name))]);

        async Task<Relation> SideAsync(string side)
        {
            var (input, columns) = await BindAsync(union[side]!.AsObject());
            var (values, lags) = (new Dictionary<string, string>(), new Dictionary<string, long>());
            foreach (var (name, column, type) in names.Zip(columns, described.Select(StepWriter.TypeOf)))
            {
                values[name] = $"{column}::{type}";
                if (EventTimeBinder.IsTimestamp(type) && input.Lags.TryGetValue(column, out var lag))
                    lags[name] = lag;
            }

            if (input.FinalAt is { } time)
                (values[finalAt], lags[finalAt]) = ($"make_timestamp({time})", 0);

            return new Projection(input, values) { NewLags = lags };
        }
    }
}
