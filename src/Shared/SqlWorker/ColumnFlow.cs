using System.Text.Json.Nodes;

namespace Cluster.Sql.Protocol;

/// <summary>Traces file columns through a query's parse tree, and records their usage in each <see cref="FileColumn"/>.</summary>
/// <param name="columnsOf">The columns of a table or table function in FROM; null if they are unknown.</param>
/// <param name="isTextParameter">Whether a parameter's value is a string.</param>
/// <param name="targetOf">The type that stores a result column, by its name and position; null unless the query fills a table.</param>
internal sealed partial class ColumnFlow(
    Func<JsonObject, IEnumerable<FileColumn>?> columnsOf, Func<string, bool> isTextParameter, Func<string, int, string?>? targetOf)
{
    /// <summary>The comparisons with a table's column, and its type.</summary>
    private readonly List<(Flow Flow, string Type)> _compared = [];

    /// <summary>The uses that need the inferred type, unless the column takes the type of a table's.</summary>
    private readonly List<Flow> _shown = [];
    private bool _isIncomplete;

    /// <summary>How a column's values have been transformed so far.</summary>
    private enum Route
    {
        Unchanged,

        /// <summary>Unchanged, among the rows of another query.</summary>
        Combined,
        StringFunction,
        CastToText,
        Computed,
    }

    /// <inheritdoc cref="WorkerRequest.DecimalColumns"/>
    public IReadOnlyList<string> DecimalColumns { get; init; } = [];

    /// <summary>Returns false if the query has an unsupported construct, which leaves the recorded usage incomplete.</summary>
    public bool Follow(JsonObject query)
    {
        var results = Query(query, new Scope([], null), ignoresOrder: targetOf is not null);
        ShownTypes = results.ConvertAll(value => (value.Name ?? "", SourceTypeOf(value)));
        foreach (var (index, value) in results.Index())
        {
            var target = targetOf?.Invoke(value.Name ?? "", index);
            bool IsDecimal() => DecimalColumns.Contains($"#{index}") || DecimalColumns.Contains(FileColumn.Normalize(value.Name ?? ""));
            if (value.Type == "DOUBLE" && Array.TrueForAll(value.Flows, flow => flow is { Route: <= Route.Combined, Column.IsKey: false })
                && IsDecimal())
            {
                target = "DECIMAL(38,18)";
            }

            foreach (var flow in value.Flows)
            {
                if (target is not (null or FileColumn.Text or "JSON"))
                    NoteComputed(flow);

                var type = target ?? (flow.AsksForText ? FileColumn.Text : null);
                if (flow.Route == Route.Computed)
                    flow.Column.ComputeFor(new SqlType(type ?? ""));
                else if (type is not null)
                    flow.Column.StoreAs(new SqlType(type));

                if (type is null)
                    _shown.Add(flow);
                else if (flow.Route > Route.Combined && type != FileColumn.Text)
                    Compute(flow);
            }
        }

        // Text goes first, because it serves other targets too.
        foreach (var (flow, type) in _compared.OrderBy(comparison => comparison.Type != FileColumn.Text))
        {
            if (type == FileColumn.Text || flow.Column.Targets.IsSubsetOf([type]))
            {
                flow.Column.Targets.Add(type);
                flow.Column.IsCompared = true;
            }
            else
            {
                Compute(flow);
            }
        }

        _shown.FindAll(flow => !flow.Column.IsCompared).ForEach(Compute);
        return !_isIncomplete;
    }

    private static string Text(JsonNode? node, string property) =>
        node?[property] is JsonValue value && value.TryGetValue<string>(out var text) ? text : "";

    private static List<JsonNode> Items(JsonNode? node, string property) => [.. (node?[property] as JsonArray ?? []).OfType<JsonNode>()];

    private static List<string> Names(JsonNode node, string property) => Items(node, property).ConvertAll(name => (string)name!);

    private static List<Value> Renamed(List<Value> columns, List<string> names) =>
        [.. columns.Select((column, i) => i < names.Count && column.Name is not null ? column with { Name = names[i] } : column)];

    private static Value Combined(Value left, Value right) => left with
    {
        Type = left.Type == right.Type ? left.Type : "",
        IsDeclared = left.IsDeclared || right.IsDeclared,
        Flows = [.. left.Flows.Union(right.Flows).Select(flow => flow.Via(Route.Combined))],
    };

    private List<Value> Unknown()
    {
        _isIncomplete = true;
        return [new Value("", []) { Name = null }];
    }

    private List<Value> Query(JsonNode query, Scope outer, bool ignoresOrder = false)
    {
        var scope = new Scope([], outer) { Defined = outer.Defined, KeepsText = outer.KeepsText };
        foreach (var entry in Items(query["cte_map"], "map"))
        {
            var columns = Renamed(Query(entry["value"]!["query"]!["node"]!, scope), Names(entry["value"]!, "aliases"));
            scope = scope with { Defined = [(Text(entry, "key"), columns), .. scope.Defined] };
        }

        if (Text(query, "type") == "SELECT_NODE")
        {
            scope = scope with { Columns = From(query["from_table"]!, scope) };
            Select(query, scope);
        }
        else
        {
            scope.Results.AddRange(Text(query, "type") switch
            {
                "SET_OPERATION_NODE" => Combine(query, scope),
                "RECURSIVE_CTE_NODE" when ChecksSourceTypes => Recursive(query, scope),
                _ => Unknown(),
            });
        }

        var modifiers = Items(query, "modifiers");
        foreach (var modifier in modifiers)
        {
            if (Text(modifier, "type") == "DISTINCT_MODIFIER")
            {
                var keys = Items(modifier, "distinct_on_targets");
                (keys.Count == 0 ? scope.Results : [.. keys.SelectMany(key => Ordered(key, scope))]).ForEach(Group);
            }
            else if (Text(modifier, "type") != "ORDER_MODIFIER")
            {
                Operands(modifier, scope);
            }
            else if (!ignoresOrder || modifiers.Count > 1)
            {
                var keys = Items(modifier, "orders").SelectMany(order => Ordered(order["expression"]!, scope)).ToList();
                keys.ForEach(key => Use(key, "sort by it", _ => false));
                var sorted = keys.SelectMany(value => value.Flows).Where(flow => flow.Route != Route.CastToText).ToList();
                sorted.FindAll(flow => flow.Place is not null).ForEach(Compute);
                sorted.ForEach(NoteComputed);
                _shown.AddRange(sorted);
            }
        }

        return scope.Results;
    }

    private void Select(JsonNode query, Scope scope)
    {
        foreach (var item in Items(query, "select_list"))
        {
            var alias = Text(item, "alias");

            // An item without an alias is named by its text.
            var own = scope with { KeepsText = scope.KeepsText || (alias == "" && targetOf is null) };
            var values = Text(item, "class") == "STAR" ? Star(item, scope)
                : Text(item, "class") == "CAST" && Text(item["child"], "class") == "STAR"
                    ? Star(item["child"]!, scope).ConvertAll(value => Cast(item, value) with { Name = value.Name })
                : [Expression(item, own)];
            scope.Results.AddRange(values.Select(value => value.At(null) with { Name = alias == "" ? value.Name : alias }));
        }

        var keys = Items(query, "group_expressions");
        keys.ForEach(key => Group(Expression(key, scope)));
        if (keys.Count > 0 || Text(query, "aggregate_handling") == "FORCE_AGGREGATES")
            scope.Results.FindAll(value => !value.IsPicked).ForEach(Group);

        Operands(query["where_clause"], scope);
        Operands(query["having"], scope with { SeesResults = true });
        Operands(query["qualify"], scope with { SeesResults = true });
    }

    /// <summary>Resolves an ORDER BY or DISTINCT ON item. For a bare name, result columns take precedence over input columns.</summary>
    private List<Value> Ordered(JsonNode key, Scope scope) => Text(key, "class") switch
    {
        "STAR" => scope.Results,
        "CONSTANT" when key["value"]!["value"] is JsonValue number && number.TryGetValue<int>(out var position) =>
            [.. scope.Results.Skip(position - 1).Take(1)],
        "COLUMN_REF" when Names(key, "column_names") is [var name] && scope.Results.FindLast(value => value.Is(name)) is { } result
            && scope.Columns.Find(value => value.Is(name))?.Flows.SequenceEqual(result.Flows) != true => [result],
        _ => [Expression(key, scope with { SeesResults = true })],
    };

    private List<Value> Combine(JsonNode query, Scope scope)
    {
        var (left, right, kind) = (Query(query["left"]!, scope), Query(query["right"]!, scope), Text(query, "setop_type"));
        var comparesRows = !(bool)query["setop_all"]! || kind is "EXCEPT" or "INTERSECT";
        foreach (var (index, value) in right.Index())
        {
            var place = kind == "UNION_BY_NAME" ? left.FindIndex(other => other.Is(value.Name)) : index;
            if (place < 0 || place >= left.Count)
            {
                left.Add(value);
                continue;
            }

            // Columns of two files get the same target from here on.
            var areFromFiles = left[place].IsFromFiles && value.IsFromFiles;
            if (comparesRows && targetOf is not null && areFromFiles)
                NotePeers(left[place], value);
            else if (comparesRows)
                Match(left[place], value);

            left[place] = Combined(left[place], value);
        }

        if (comparesRows)
            left.ForEach(Group);

        return left;
    }

    private List<Value> From(JsonNode table, Scope scope)
    {
        var (name, function) = (Text(table, "table_name"), Text(table["function"], "function_name"));
        var defined = scope.Defined.Find(query => Text(table, "schema_name") == "" && SqlText.IsSameName(query.Name, name)).Columns;
        var columns = Text(table, "type") switch
        {
            "EMPTY" => [],
            "JOIN" => Join(table, scope),
            "SUBQUERY" => Query(table["subquery"]!["node"]!, scope),
            "SHOW_REF" when ChecksSourceTypes && Text(table, "show_type") == "DESCRIBE" =>
                [.. OfDescription.Select(column => Other with { Name = column })],
            "EXPRESSION_LIST" => Values(table, scope),
            "TABLE_FUNCTION" when function == "unnest" && Text(table, "with_ordinality") != "WITH_ORDINALITY" =>
                [Expression(table["function"]!, scope).At(null) with { Name = function }],
            "BASE_TABLE" or "TABLE_FUNCTION" => defined ?? Source(table.AsObject(), scope),
            _ => Unknown(),
        };
        string[] aliases = Text(table, "alias") is { Length: > 0 } alias
            ? [alias]
            : [name, function, Text(table, "schema_name"), Path.GetFileName(name).Split('.')[0]];
        return Text(table, "type") == "JOIN"
            ? columns
            : Renamed(columns, Names(table, "column_name_alias"))
                .ConvertAll(column => column with { Tables = aliases, IsHidden = false, IsPicked = false });
    }

    private List<Value> Values(JsonNode list, Scope scope)
    {
        Operands(list["values"], scope);
        return [.. list["values"]![0]!.AsArray().Select((value, i) => Expression(value!, scope).At(null) with { Name = $"col{i}" })];
    }

    private List<Value> Source(JsonObject table, Scope scope)
    {
        Operands(table["function"]?["children"], scope with { KeepsText = true, HasOwnNames = true });
        return columnsOf(table)?.Select(column => new Value(column.Type.Text, column.IsInferred ? [new Flow(column)] : [])
        {
            Name = column.Name,
            IsDeclared = !column.IsInferred,
        }).ToList() ?? [new Value("", []) { Name = null }];
    }

    private List<Value> Join(JsonNode join, Scope scope)
    {
        var left = From(join["left"]!, scope);
        var right = From(join["right"]!, scope with { Columns = left, Outer = scope });
        Operands(join["condition"], scope with { Columns = [.. left, .. right] });
        var isNatural = Text(join, "ref_type") == "NATURAL";
        foreach (var key in isNatural ? left.ConvertAll(value => value.Name ?? "") : Names(join, "using_columns"))
        {
            var (first, second) = (Find(left, key), Find(right, key));
            if (first < 0 || second < 0)
                continue;

            // ASOF also compares the order of its keys.
            var isOrder = Text(join, "ref_type") == "ASOF";
            Match(left[first], isOrder ? right[second] with { Type = "" } : right[second]);
            Use(left[first], "compare it", _ => !isOrder);
            left[first] = Text(join, "join_type") is "RIGHT" or "FULL" ? Combined(left[first], right[second]) : left[first];
            right[second] = right[second] with { IsHidden = right[second].Name is not null };
        }

        return Text(join, "join_type") is "SEMI" or "ANTI" ? left : [.. left, .. right];

        static int Find(List<Value> columns, string key) =>
            columns.FindIndex(value => value.Is(key)) is >= 0 and var index ? index : columns.FindIndex(value => value.Name is null);
    }

    private List<Value> Star(JsonNode star, Scope scope)
    {
        var table = Text(star, "relation_name");
        var columns = scope.Columns.FindAll(column => table == "" ? !column.IsHidden : column.IsIn(table));
        var isPlainStar = star["expr"] is null && Text(star, "alias") == "";
        if (columns.Count == 0 || !isPlainStar || columns.Exists(column => column.Name is null))
            return Unknown();

        return
        [
            .. from column in columns
               where !Names(star, "exclude_list").Exists(column.Is)
               where !Items(star, "qualified_exclude_list").Exists(name => IsNamed(column, name))
               let replaced = Items(star, "replace_list").Find(entry => column.Is(Text(entry, "key")))
               let renamed = Items(star, "rename_list").Find(entry => IsNamed(column, entry["key"]!))
               let value = replaced is null ? column : Expression(replaced["value"]!, scope)
               select value with { Name = renamed is null ? column.Name : Text(renamed, "value") },
        ];

        static bool IsNamed(Value column, JsonNode name) =>
            column.Is(Text(name, "column")) && (Text(name, "table") == "" || column.IsIn(Text(name, "table")));
    }

    /// <summary>A column of a file within a value, and the place where the current expression names it, if a cast can go there.</summary>
    private sealed record Flow(FileColumn Column, Route Route = Route.Unchanged, int? Place = null)
    {
        /// <summary>The cast of a date or time asks for its ISO form, which sorts and matches however a file writes it.</summary>
        public bool AsksForText => Route == Route.CastToText && !Column.IsTime;

        public Flow Via(Route route) => route > Route ? this with { Route = route } : this;
    }

    /// <summary>An expression or a column. Its type is empty if it is unknown.</summary>
    private sealed record Value(string Type, Flow[] Flows)
    {
        /// <summary>Null means all columns of a table whose columns are unknown.</summary>
        public string? Name { get; init; } = "";

        public string[] Tables { get; init; } = [];

        /// <summary>Whether a star omits it, as the second key of USING.</summary>
        public bool IsHidden { get; init; }

        /// <summary>Whether an aggregate has picked it from its group, so that it is no key.</summary>
        public bool IsPicked { get; init; }

        /// <summary>The text of a string literal, or just the trailing space of a string parameter.</summary>
        public string? Literal { get; init; }

        /// <summary>Whether its type comes from a table's column, and was not inferred from text.</summary>
        public bool IsDeclared { get; init; }

        /// <summary>The columns of files from which a function such as max picks it, by their inferred types.</summary>
        public FileColumn[] Picked { get; init; } = [];

        public bool IsFromFiles => Flows.Length > 0 && Array.TrueForAll(Flows, flow => flow.Route != Route.Computed);

        public bool Is(string? name) => Name is not null && SqlText.IsSameName(name, Name);

        public bool IsIn(string table) => Array.Exists(Tables, own => SqlText.IsSameName(own, table));

        public Value At(int? place) => this with { Flows = Array.ConvertAll(Flows, flow => flow with { Place = place }) };
    }

    /// <summary>The names that an expression can use.</summary>
    private sealed record Scope(List<Value> Columns, Scope? Outer)
    {
        public List<Value> Results { get; } = [];

        public List<(string Name, List<Value> Columns)> Defined { get; init; } = [];

        /// <summary>Whether a name may refer to a result column even if an input column has the same name.</summary>
        public bool SeesResults { get; init; }

        /// <summary>Whether the query's text must not be edited here.</summary>
        public bool KeepsText { get; init; }

        /// <summary>Whether a name may be a lambda's parameter or a function's option.</summary>
        public bool HasOwnNames { get; init; }
    }
}
