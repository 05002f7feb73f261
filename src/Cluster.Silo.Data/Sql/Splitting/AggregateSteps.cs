using System.Globalization;
using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>
/// Splits a query that groups or aggregates. Each part returns partial aggregates for its groups. The last step merges them by group, then
/// selects, filters and sorts. For count(DISTINCT x), the parts also group by x. For an aggregate that cannot be merged, such as a median,
/// the parts can return its input values row by row.
/// </summary>
internal sealed class AggregateSteps
{
    private readonly QueryAnalysis _query;
    private readonly bool _givesValues;
    private readonly JsonObject _root;
    private readonly ColumnNames _names;
    private readonly OrderedDictionary<string, JsonObject> _groups = [];
    private readonly OrderedDictionary<string, JsonObject> _distinct = [];
    private readonly OrderedDictionary<string, JsonObject> _partials = [];
    private readonly List<int> _places = [];
    private readonly HashSet<int> _openAliases = [];
    private string? _obstacle;

    /// <param name="query">The query.</param>
    /// <param name="givesValues">Whether the parts give the values that the aggregates take, instead of aggregating them.</param>
    public AggregateSteps(QueryAnalysis query, bool givesValues = false) =>
        (_query, _root, _names, _givesValues) = (query, query.Query, new ColumnNames(query), givesValues);

    /// <summary>
    /// Whether the steps are for a stream. Its last step sees all groups together, so it may have window functions. A stream cannot fall
    /// back to an unsplit query, so it also merges <c>arg_max</c>, sketches and filtered DISTINCT aggregates.
    /// </summary>
    public bool IsContinuous { get; init; }

    /// <summary>Whether the query groups or aggregates.</summary>
    public bool IsNeeded => IsGrouped || _root["having"] is not null || CallsAggregate;

    private bool CallsAggregate => HasAggregate(_root["select_list"]) || HasAggregate(_root["modifiers"]) || HasAggregate(_root["qualify"]);

    private bool IsGrouped => _root["group_sets"] is JsonArray { Count: > 0 } || _root.Text("aggregate_handling") != "STANDARD_HANDLING";

    /// <summary>With ROLLUP and the like a row is in several groups, and without groups all rows are in one.</summary>
    private bool IsInOneGroupOfSeveral => _groups.Count > 0 && _root["group_sets"] is not JsonArray { Count: > 1 };

    public Steps? Split(out string? obstacle)
    {
        _obstacle = Limits.Obstacle(_root);
        if (_obstacle is null && _names.Items.Count != _query.Columns.Count)
            _obstacle = "it groups, and selects columns by a pattern";
        if (_root["qualify"] is not null && !IsContinuous)
            _obstacle ??= "it has QUALIFY beside aggregates";
        if (_obstacle is null)
            FindGroups();

        if (_obstacle is null)
        {
            var merge = Merge();
            if (_givesValues && !IsInOneGroupOfSeveral)
                _obstacle ??= "all its rows are in one group";

            if (_obstacle is null && _groups.Count + _distinct.Count + _partials.Count > 0)
            {
                obstacle = null;
                var groups = Enumerable.Range(0, _groups.Count).Select(Group).ToList();
                var first = _givesValues ? "each part gives the values of its rows"
                    : _groups.Count > 0 ? "each part aggregates its rows by group"
                    : "each part aggregates its rows";
                return new Steps(
                    Part(),
                    [
                        .. groups,
                        .. Enumerable.Range(0, _distinct.Count).Select(Distinct),
                        .. Enumerable.Range(0, _partials.Count).Select(Partial),
                    ],
                    merge,
                    $"{first}, and these {(_givesValues ? "are aggregated" : "results are merged")}")
                {
                    GivesValues = _givesValues,
                    Keys = IsInOneGroupOfSeveral ? groups : [],
                    SharedHow = $"{first}, and the silos share the groups",
                };
            }
        }

        obstacle = _obstacle ?? "it groups by nothing that its tables have";
        return null;
    }

    /// <summary>The grouping expressions; null if they are uncertain, or if a row can be in several groups.</summary>
    public IReadOnlyList<JsonObject>? PlainGroups()
    {
        if (_names.Items.Count != _query.Columns.Count || _names.Items.Any(item => item.Class() == "STAR"))
            return null;

        FindGroups();
        return _obstacle is null && _root["group_sets"] is not JsonArray { Count: > 1 } ? [.. _groups.Values] : null;
    }

    private static string Group(int index) => string.Create(CultureInfo.InvariantCulture, $"cluster group {index}");

    private static string Distinct(int index) => string.Create(CultureInfo.InvariantCulture, $"cluster distinct {index}");

    private static string Partial(int index) => string.Create(CultureInfo.InvariantCulture, $"cluster partial {index}");

    private void FindGroups()
    {
        var all = _root.Text("aggregate_handling") != "STANDARD_HANDLING";
        foreach (var group in all ? _names.Items.Where(item => !HasAggregate(item)) : _root.Items("group_expressions").Select(Resolve))
        {
            if (group.Nodes().Any(node => node.Class() is "COLUMN_REF" or "SUBQUERY" || node.Text("function_name") == "unnest"))
            {
                if (group.Nodes().Any(node => node.Class() is "SUBQUERY" or "STAR" || node.Text("function_name") == "unnest"))
                    _obstacle ??= "it groups by a subquery or by what unnest gives";

                _groups.TryAdd(_names.Key(group), group, out var place);
                _places.Add(place);
            }
            else if (!all)
            {
                _obstacle ??= "it groups by a constant";
            }
        }

        if (_root["group_sets"] is JsonArray { Count: > 1 } && (_groups.Count == 0 || _groups.Count != _places.Count))
            _obstacle ??= "its grouping sets name no column, or one in two ways";
    }

    /// <summary>Resolves GROUP BY 1 or GROUP BY alias. A table column takes precedence over an alias.</summary>
    private JsonObject Resolve(JsonObject group)
    {
        if (group.IntegerValue() is { } position)
            return _names.Items[(int)position - 1];

        if (group.PlainColumn() is { } name && !_names.IsInput(name))
        {
            if (_names.Named(name) is [var place])
                return _names.Items[place];

            _obstacle ??= $"it groups by {name}, which is not clearly one column";
        }

        return group;
    }

    private JsonObject Part()
    {
        var part = _root.DeepClone().AsObject();
        part["modifiers"] = new JsonArray();
        part["having"] = null;
        part["qualify"] = null;
        part["select_list"] = new JsonArray(
        [
            .. _groups.Values.Select((group, i) => group.Named(Group(i))),
            .. _distinct.Values.Select((value, i) => value.Named(Distinct(i))),
            .. _partials.Values.Select((partial, i) => partial.Named(Partial(i))),
        ]);
        part.GroupByFirst(_givesValues ? 0 : _groups.Count + _distinct.Count);
        return part;
    }

    private JsonObject Merge()
    {
        var merge = QueryTree.Select(
            _names.Items.Select((item, i) => Rewrite(item, isSelected: true).Named(_query.Columns[i].Name)),
            Tree.Table(WorkerRequest.StoredTable));
        merge["group_expressions"] = new JsonArray([.. Enumerable.Range(0, _groups.Count).Select(i => Tree.Column(Group(i)))]);
        merge["group_sets"] = _groups.Count == 0 ? new JsonArray()
            : _root["group_sets"] is JsonArray { Count: > 1 } sets ? new JsonArray(
                [.. sets.Select(set => new JsonArray([.. set!.AsArray().Select(place => (JsonNode)_places[(int)place!]).Distinct()]))])
            : new JsonArray(new JsonArray([.. Enumerable.Range(0, _groups.Count).Select(i => (JsonNode)i)]));
        merge["having"] = _root["having"] is JsonObject having ? Rewrite(having, isSelected: false) : null;
        merge["qualify"] = _root["qualify"] is JsonObject qualify ? Rewrite(qualify, isSelected: false) : null;
        foreach (var modifier in _root.Items("modifiers"))
        {
            var copy = modifier.DeepClone().AsObject();
            if (modifier.Type() == "ORDER_MODIFIER")
            {
                copy["orders"] = new JsonArray([.. modifier.Items("orders").Select(order =>
                    new JsonObject
                    {
                        ["type"] = order.Type(),
                        ["null_order"] = order.Text("null_order"),
                        ["expression"] = SortedBy(order["expression"]!.AsObject()),
                    })]);
            }

            merge["modifiers"]!.AsArray().Add(copy);
        }

        return merge;
    }

    private JsonObject SortedBy(JsonObject by)
    {
        if (by.Class() == "STAR" || by.IntegerValue() is not null)
            return by.DeepClone().AsObject();

        if (by.PlainColumn() is { } name && _names.Named(name) is { Count: > 0 } places)
        {
            if (places.Count > 1)
                _obstacle ??= $"it sorts by {name}, and several columns have that name";

            return Tree.Position(places[0]);
        }

        return _names.PlaceOf(by, _query.Columns.Count) is { } place ? Tree.Position(place) : Rewrite(by, isSelected: false);
    }

    /// <summary>Rewrites an expression to use the parts' output columns.</summary>
    /// <param name="expression">An expression of the query.</param>
    /// <param name="isSelected">
    /// Whether it is in the select list, where columns take precedence over aliases. In HAVING, aliases take precedence.
    /// </param>
    private JsonObject Rewrite(JsonObject expression, bool isSelected)
    {
        var name = expression.PlainColumn();
        var places = name is null ? [] : _names.Named(name);
        if (!isSelected && places.Count > 0 && _names.IsInput(name!)
            && places.Any(place => _names.Key(_names.Items[place]) != _names.Key(expression)))
        {
            return Refuse($"{name} names a column of a table and another one of the result");
        }

        if (_groups.IndexOf(_names.Key(expression)) is >= 0 and var group)
            return Tree.Column(Group(group));

        switch (expression.Class())
        {
            case "FUNCTION" when SafeFunctions.IsAggregate(expression):
                return Merged(expression);
            case "COLUMN_REF" when places is [var place] && !_names.IsInput(name!) && _openAliases.Add(place):
                // In "user AS user", the alias would lead to itself.
                var aliased = Rewrite(_names.Items[place], isSelected);
                _openAliases.Remove(place);
                return aliased;
            case "COLUMN_REF":
                return Refuse(
                    $"it uses {string.Join('.', expression["column_names"]!.AsArray())} beside aggregates, and does not group by "
                    + $"it in the same words");
            case "SUBQUERY":
                return Refuse("it has a subquery beside aggregates");
            case "STAR" or "LAMBDA":
            case "WINDOW" when !IsContinuous:
                return Refuse("it has a pattern of columns or a lambda beside aggregates");
            case "FUNCTION" when expression.IsUnnest():
                return Refuse("it calls unnest beside aggregates");
            default:
                return expression.WithInner(inner => Rewrite(inner, isSelected));
        }
    }

    /// <summary>Builds the expression that computes an aggregate from the parts' output.</summary>
    private JsonObject Merged(JsonObject call)
    {
        var name = call.Text("function_name")!;
        if (_givesValues)
        {
            // A stream's planner has already refused the aggregates that lack an order.
            return IsContinuous || SafeFunctions.IsSameInAnyOrder(name) || call["order_bys"]!.Items("orders").Any()
                ? call.WithInner(Value)
                : Refuse($"{name} may depend on the order of its rows");
        }

        if (call["distinct"]!.GetValue<bool>())
        {
            return name is "count" or "sum" or "avg" or "mean" or "min" or "max" && (call["filter"] is null || IsContinuous)
                && call.Items("children").ToList() is [var value]
                && !call.Nodes().Any(node => node.Class() == "SUBQUERY" || node.Text("function_name") == "unnest")
                ? OfDistinct(call, Filtered(call, value))
                : Refuse($"{name}(DISTINCT ...) cannot be merged");
        }

        if (call["order_bys"]!.Items("orders").Any())
            return Refuse($"{name} takes its rows in an order");

        return (name, call.Items("children").Count()) switch
        {
            // A sum over no rows is NULL, and a sum of counts has a wider type than a count.
            ("count" or "count_star", <= 1) => Tree.Cast(Tree.OrZero(Tree.Call("sum", Add(call))), "BIGINT"),
            ("sum" or "count_if" or "countif", 1) => Tree.Call("sum", Add(call)),
            ("min" or "max" or "bool_and" or "bool_or" or "bit_and" or "bit_or" or "bit_xor", 1) => Tree.Call(name, Add(call)),
            ("avg" or "mean", 1) => Average(Tree.Call("sum", Add(As(call, "sum"))), Tree.Call("sum", Add(As(call, "count")))),
            (SafeFunctions.ApproximateCount, 1) when IsContinuous => Tree.Call(
                DistinctSketch.Estimate,
                Tree.Call(DistinctSketch.Merge, Add(Tree.Call(DistinctSketch.Build, Filtered(call, call["children"]![0]!))))),
            (_, 2) when IsContinuous && SafeFunctions.Picking.Contains(name) => Picked(call, name),
            (_, > 1) when IsContinuous && (name is "min" or "max" || SafeFunctions.Picking.Contains(name)) =>
                Refuse($"{name} with a count as its last argument returns a list"),
            _ => Refuse($"{name} cannot be merged"),
        };
    }

    /// <summary>
    /// DuckDB divides the unscaled sum of decimals, and rounds once. Dividing the scaled sum would round twice: the average of three values
    /// of 0.1 would be 0.09999999999999999.
    /// </summary>
    private static JsonObject Average(JsonObject sum, JsonObject count)
    {
        var digits = Tree.Cast(Tree.Call("replace", Text(), Tree.Constant("."), Tree.Constant("")), "DOUBLE");
        var scale = Tree.Call("length", Tree.Call("split_part", Text(), Tree.Constant("."), Tree.Constant(2)));
        return Tree.If(
            Tree.Call("starts_with", Tree.Call("typeof", sum.DeepClone()), Tree.Constant("DECIMAL")),
            Tree.Call("/", digits, Tree.Call("*", count.DeepClone(), Tree.Call("pow", Tree.Constant(10), scale))),
            Tree.Call("/", sum.DeepClone(), count));

        JsonObject Text() => Tree.Cast(sum.DeepClone(), "VARCHAR");
    }

    /// <summary>The same aggregate over the values that the parts have found.</summary>
    private JsonObject OfDistinct(JsonObject call, JsonObject value)
    {
        _distinct.TryAdd(_names.Key(value), value, out var index);
        var merged = call.DeepClone().AsObject();
        merged["children"] = new JsonArray(Tree.Column(Distinct(index)));
        merged["filter"] = null;
        return merged;
    }

    /// <summary>Each part gives its best pair of key and value. Like <c>arg_max</c>, it skips rows where either is NULL.</summary>
    private JsonObject Picked(JsonObject call, string name)
    {
        var (value, key) = (call["children"]![0]!, call["children"]![1]!);
        var best = Tree.Call(
            name.Contains("max", StringComparison.Ordinal) ? "max" : "min", Tree.Call("struct_pack", key.Named("k"), value.Named("v")));
        JsonNode?[] conditions = [Tree.IsNotNull(key.DeepClone()), Tree.IsNotNull(value.DeepClone()), call["filter"]?.DeepClone()];
        best["filter"] = Tree.All([.. conditions.OfType<JsonNode>()]);
        return Tree.Call(name, Field("v"), Field("k"));

        JsonObject Field(string field) => Tree.Call("struct_extract", Add(best), Tree.Constant(field));
    }

    /// <summary>Maps an aggregate's argument to a column of the parts, unless it is constant.</summary>
    private JsonObject Value(JsonObject expression) =>
        expression.Nodes().Any(node => node.Class() is "COLUMN_REF" or "SUBQUERY") ? Add(expression) : expression.DeepClone().AsObject();

    /// <summary>An aggregate's argument, or NULL for the rows that its FILTER leaves out.</summary>
    private static JsonObject Filtered(JsonObject call, JsonNode value) =>
        call["filter"] is { } filter ? Tree.If(filter.DeepClone(), value.DeepClone(), Tree.Null()) : value.DeepClone().AsObject();

    private static JsonObject As(JsonObject call, string function)
    {
        var other = call.DeepClone().AsObject();
        other["function_name"] = function;
        return other;
    }

    private JsonObject Add(JsonObject partial)
    {
        _partials.TryAdd(_names.Key(partial), partial, out var index);
        return Tree.Column(Partial(index));
    }

    private JsonObject Refuse(string why)
    {
        _obstacle ??= why;
        return Tree.Constant(0);
    }

    /// <summary>Whether the node has an aggregate outside its subqueries.</summary>
    private static bool HasAggregate(JsonNode? node) => node.NodesOutsideSubqueries().Any(SafeFunctions.IsAggregate);
}
