using System.Text.Json.Nodes;

namespace Cluster.Sql.Protocol;

/// <summary>Follows columns through expressions. Any expression that is not listed here computes with the inferred types.</summary>
internal sealed partial class ColumnFlow
{
    private static readonly string[] NoColumns = ["filename", "current_date", "current_time", "current_timestamp", "localtimestamp"];

    /// <summary>Functions whose result has the type of their first argument.</summary>
    private static readonly string[] SameType =
    [
        "min", "max", "any_value", "first", "last", "arg_min", "arg_max", "min_by", "max_by", "first_value", "last_value", "lag", "lead",
        "regexp_replace", "regexp_extract", "translate", "reverse", "lcase", "ucase", "strip_accents", "nfc_normalize",
    ];

    /// <summary>Functions that look at a value's text, or pass it on.</summary>
    private static readonly string[] Looking =
    [
        "length", "len", "strlen", "contains", "typeof", "regexp_matches", "regexp_full_match", "regexp_replace", "regexp_extract",
        "any_value", "first", "last", "list", "array_agg", "string_agg", "to_json", "json_type", "->>", "json_extract_string",
    ];

    private static readonly Value Other = new("", []);

    private static void Compute(Flow flow)
    {
        if (flow.Route == Route.Computed)
            return;

        if (flow is { Place: { } place, Column.Parts: [] })
            flow.Column.Computations.Add(place);
        else
            flow.Column.WithParts().ToList().ForEach(part => part.NeedsInferredType = true);
    }

    private static void NoteComputed(Flow flow)
    {
        foreach (var part in flow.Column.WithParts())
            part.IsComputed |= flow.Route < Route.CastToText;
    }

    private static Value Computed(IEnumerable<Value> operands, string function = "")
    {
        var flows = operands.SelectMany(operand => operand.Flows).ToList();
        UseInFunction(new Value("", [.. flows]), function);
        if (!Looking.Contains(function))
            flows.ForEach(NoteComputed);

        flows.ForEach(Compute);
        return new Value("", [.. flows.Select(flow => new Flow(flow.Column, Route.Computed)).Distinct()]);
    }

    private static void Group(Value key)
    {
        UseAsKey(key);
        foreach (var column in key.Flows.Where(flow => flow.Route != Route.Computed).SelectMany(flow => flow.Column.WithParts()))
            column.IsKey = true;
    }

    /// <summary>A function whose result is made of its arguments' text.</summary>
    private static Value Strings(List<Value> arguments, string type) =>
        arguments.SelectMany(argument => argument.Flows).ToList() is var flows
        && flows.TrueForAll(flow => flow is { Route: not Route.CastToText, Column.Parts: [] })
            ? new Value(type, [.. flows.Select(flow => flow.Via(Route.StringFunction)).Distinct()])
            {
                IsDeclared = arguments.Exists(argument => argument.IsDeclared),
            }
            : Computed(arguments);

    /// <summary>COALESCE or CASE. Beside a number, a column stays a number.</summary>
    private static Value Choice(List<Value> choices)
    {
        var isText = choices.TrueForAll(choice => choice.Type is FileColumn.Text or "NULL" || choice.IsFromFiles);
        var value = isText ? Strings(choices, "") : Computed(choices);
        return choices.Find(choice => choice.IsDeclared) is { } declared ? value with { Type = declared.Type, IsDeclared = true } : value;
    }

    /// <summary>A field of a struct, or an element of a list or map.</summary>
    private static Value Part(Value whole, string? field)
    {
        if (whole.Flows is [{ Route: Route.Unchanged, Column: { Type.Kind: var kind } column }]
            && Array.Find(column.Parts, part => kind != SqlType.Nesting.Struct || SqlText.IsSameName(field, part.Name)) is { } found)
        {
            column.IsTakenApart = true;
            return new Value(found.Type.Text, [new Flow(found)]) { Name = field ?? "" };
        }

        var type = new SqlType(whole.IsDeclared ? whole.Type : "");
        var inner = type.Children.FirstOrDefault(child => type.Kind != SqlType.Nesting.Struct || SqlText.IsSameName(field, child.Name));
        return Computed([whole]) with { Name = field ?? "", Type = inner?.Text ?? "", IsDeclared = inner is not null };
    }

    private static Value Cast(JsonNode cast, Value value)
    {
        var (type, details) = (Text(cast["cast_type"], "id"), cast["cast_type"]!["type_info"]);
        type = type == "DECIMAL" ? $"DECIMAL({details!["width"]},{details["scale"]})" : type;
        UseInCast(value, type);
        var flows = new List<Flow>();
        foreach (var flow in value.Flows.Where(flow => flow.Route != Route.Computed))
        {
            if (type == FileColumn.Text && flow.Column is { Parts: [], Type.Text: not "JSON" })
            {
                flows.Add(flow.Via(Route.CastToText));
            }
            else if (flow is { Route: <= Route.Combined, Column.Type.Text: "DOUBLE" }
                && FileColumn.AsDecimal(type)?.Precision > FileColumn.DoubleDigits)
            {
                flow.Column.Targets.Add(type);
                flow.Column.HasCheckedTarget |= (bool)cast["try_cast"]! || flow.Route == Route.Combined;
            }
            else
            {
                Compute(flow);
            }
        }

        return new Value(type, [.. flows]) { IsDeclared = value.IsDeclared };
    }

    private static void NotePeers(Value left, Value right)
    {
        var columns = left.Flows.Concat(right.Flows).SelectMany(flow => flow.Column.WithParts()).ToList();
        columns.ForEach(column => column.Peers.UnionWith(columns.Where(other => other != column)));
    }

    /// <summary>The fields of a row such as <c>(a, b)</c>, or else the expression itself.</summary>
    private static List<JsonNode> Fields(JsonNode node) => Text(node, "function_name") == "row" ? Items(node, "children") : [node];

    /// <summary>Records a comparison. One of order has no text as its target, because DuckDB refuses to order text and numbers.</summary>
    private void Match(Value left, Value right, bool isOrder = false)
    {
        foreach (var (value, text) in new[] { (left, right), (right, left) })
        {
            UseInComparison(value, text, isOrder);
            if (isOrder || text is not { IsDeclared: true, Type: FileColumn.Text })
                continue;

            foreach (var column in value.Picked.Where(column => column is { IsTime: false, Parts: [], Type.Text: not FileColumn.Text }))
            {
                column.NeedsInferredType = true;
                _compared.Add((new Flow(column), FileColumn.Text));
            }
        }

        foreach (var (flow, other) in left.Flows.Select(flow => (flow, right)).Concat(right.Flows.Select(flow => (flow, left))))
        {
            if (isOrder || other.Type is not (FileColumn.Text or "JSON"))
                NoteComputed(flow);

            var canTakeType = other.IsDeclared && flow is { Route: < Route.CastToText, Column.Parts: [] }
                && flow.Column.IsMoreExact(other.Type);
            if (canTakeType && (!isOrder || FileColumn.AsDecimal(other.Type) is not null))
            {
                flow.Column.IsKey = true;
                _compared.Add((flow, other.Type));
                continue;
            }

            // '2026-01-15' and 'true' mean a date and a boolean, however the file writes them.
            var meansValue = other.Literal is { } literal && (flow.Column.IsTime || bool.TryParse(literal, out _));
            var isCast = flow.AsksForText;
            var isText = other.Type == FileColumn.Text;
            var isPlainQuery = targetOf is null && !isCast;
            var isComposed = flow.Route == Route.Computed || flow.Column.Parts.Length > 0;
            var comparesValues = isOrder || meansValue;
            var keepsOwnType = !isText && (isPlainQuery || flow.Place is not null);
            if (comparesValues || isComposed || keepsOwnType)
            {
                Compute(flow);
                continue;
            }

            if (isPlainQuery)
            {
                _shown.Add(flow);
                continue;
            }

            NotePeers(left, right);
            flow.Column.IsKey = true;
            flow.Column.ComparedWith.Add(other.Type);
            flow.Column.Targets.UnionWith(isCast ? [FileColumn.Text] : []);
        }
    }

    /// <summary>Marks all expressions in a subtree as used in computations.</summary>
    private Value Operands(JsonNode? node, Scope scope) => Computed(node switch
    {
        JsonObject expression when expression.ContainsKey("class") => [Expression(expression, scope)],
        JsonObject parts => parts.Select(part => Operands(part.Value, scope)),
        JsonArray items => items.Select(item => Operands(item, scope)),
        _ => [],
    });

    private Value Expression(JsonNode node, Scope scope)
    {
        switch (Text(node, "class"))
        {
            case "CONSTANT":
                var type = Text(node["value"]!["type"], "id");
                return new Value(type, []) { Literal = type == FileColumn.Text ? Text(node["value"], "value") : null };
            case "PARAMETER":
                return isTextParameter(Text(node, "identifier"))
                    ? new Value(FileColumn.Text, []) { Literal = EndsInSpace?.Invoke(Text(node, "identifier")) == true ? " " : "" }
                    : Other;
            case "COLUMN_REF":
                return Column(node, scope);
            case "CAST":
                return Cast(node, Expression(node["child"]!, scope));
            case "COLLATE":
                return Strings([Expression(node["child"]!, scope)], FileColumn.Text);
            case "CASE":
                var checks = Items(node, "case_checks");
                checks.ForEach(check => Operands(check["when_expr"], scope));
                return Choice([.. checks.Select(check => Expression(check["then_expr"]!, scope)), Expression(node["else_expr"]!, scope)]);
            case "SUBQUERY":
                return Subquery(node, scope);
            case "LAMBDA":
                var inner = scope with { KeepsText = true, HasOwnNames = true };
                return Computed([Expression(node["lhs"]!, inner), Expression(node["expr"]!, inner)], "->");
            case "OPERATOR" when ChecksSourceTypes && Text(node, "type") == "OPERATOR_UNPACK" && Items(node, "children") is [var star]
                && Text(star, "class") == "STAR":
                return new Value("", [.. Star(star, scope).SelectMany(value => value.Flows)]);
            case "STAR" or "POSITIONAL_REFERENCE":
                return Unknown()[0];
            default:
                return Call(node.AsObject(), scope);
        }
    }

    private Value Subquery(JsonNode node, Scope scope)
    {
        var results = Query(node["subquery"]!["node"]!, scope);
        if (node["child"] is not { } tested)
            return Text(node, "subquery_type") == "SCALAR" && results is [var only] ? only with { Name = "", Literal = null } : Other;

        if (Text(node, "comparison_type") == "COMPARE_EQUAL" && Fields(tested).Count == results.Count)
        {
            foreach (var (field, key) in Fields(tested).Zip(results))
                Match(Expression(field, scope), key);

            return Other;
        }

        return Computed([Expression(tested, scope), .. results]);
    }

    private Value Call(JsonObject call, Scope scope)
    {
        // In price.round(), the column is parsed as a schema.
        _isIncomplete |= Text(call, "schema") is not ("" or "main" or "pg_catalog");
        List<JsonNode> operands = call["left"] is { } left ? [left, call["right"]!]
            : call["input"] is { } input ? [input, call["lower"]!, call["upper"]!]
            : Items(call, "children");
        var name = Text(call, "function_name") is { Length: > 0 } function ? function : Text(call, "type");
        if (name is "COMPARE_EQUAL" or "COMPARE_NOTEQUAL" or "COMPARE_DISTINCT_FROM" or "COMPARE_NOT_DISTINCT_FROM"
            && Fields(operands[0]).Count == Fields(operands[1]).Count)
        {
            foreach (var (one, other) in Fields(operands[0]).Zip(Fields(operands[1])))
                Match(Expression(one, scope), Expression(other, scope));

            return Other;
        }

        var arguments = operands.ConvertAll(operand => Expression(operand, scope));
        Items(call, "partitions").ForEach(key => Group(Expression(key, scope)));
        call.Where(part => part.Key is not ("left" or "right" or "input" or "lower" or "upper" or "children" or "partitions")).ToList()
            .ForEach(part => Operands(part.Value, scope));
        if (CallWithSourceTypes(call, name, arguments) is { } result)
            return result;

        switch (name, arguments)
        {
            case ("OPERATOR_IS_NULL" or "OPERATOR_IS_NOT_NULL" or "count", _):
                if (targetOf is null)
                    _shown.AddRange(arguments.SelectMany(argument => argument.Flows));
                else if ((bool?)call["distinct"] == true)
                    arguments.ForEach(Group);

                return Other;
            case ("COMPARE_IN" or "COMPARE_NOT_IN" or "~~" or "!~~" or "~~*" or "!~~*" or "starts_with" or "ends_with",
                [var tested, .. var others]):
                others.ForEach(other => Match(tested, other));
                return Other;
            case ("COMPARE_LESSTHAN" or "COMPARE_LESSTHANOREQUALTO" or "COMPARE_GREATERTHAN" or "COMPARE_GREATERTHANOREQUALTO"
                or "COMPARE_BETWEEN", [var tested, .. var bounds]) when arguments.Exists(argument => argument.IsDeclared):
                bounds.ForEach(bound => Match(tested, bound, isOrder: true));
                return Other;
            case (_, [{ IsDeclared: true } first, ..]) when SameType.Contains(name):
                return Computed(arguments) with { Type = first.Type, IsDeclared = true };
            case (_, [var first, ..]) when SameType.Contains(name):
                var unchanged = first.Flows.Where(flow => flow.Route <= Route.Combined).Select(flow => flow.Column);
                return Computed(arguments, name) with { Picked = [.. unchanged, .. first.Picked] };
            case ("->>" or "json_extract_string", [{ IsDeclared: true }, _]):
                return Computed(arguments) with { Type = FileColumn.Text, IsDeclared = true };
            case ("nullif", [var value, var excluded]):
                Match(value, excluded);
                return Choice(arguments);
            case ("OPERATOR_COALESCE", _):
                return Choice(arguments);
            case ("||" or "concat" or "concat_ws" or "trim" or "ltrim" or "rtrim" or "upper" or "lower" or "replace", _):
                return Strings(arguments, FileColumn.Text);
            case ("left" or "right" or "substr" or "substring" or "lpad" or "rpad" or "split_part", [var text, .. var positions]):
                Computed(positions);
                return Strings([text], FileColumn.Text);
            case ("STRUCT_EXTRACT" or "ARRAY_EXTRACT", [var whole, var key]):
                Computed([key]);
                return Part(whole, key.Literal);
            case ("unnest", _):
                // A struct would become several columns.
                return arguments is [var list] && !list.Type.EndsWith(')') ? Part(list, null) : Unknown()[0];
            default:
                return Computed(arguments, name);
        }
    }

    private Value Column(JsonNode reference, Scope scope)
    {
        var names = Names(reference, "column_names");
        for (var level = scope; level is not null; level = level.Outer)
        {
            var qualified = names.Count > 1 ? level.Columns.Find(value => value.IsIn(names[0]) && value.Is(names[1])) : null;
            var column = qualified ?? level.Columns.Find(value => value.Is(names[0]));
            var result = qualified is null ? level.Results.FindLast(value => value.Is(names[0])) : null;
            if (level.SeesResults && column is not null && result is not null && !column.Flows.SequenceEqual(result.Flows))
                return Computed([column, result]);

            if ((column ?? result) is { } found)
            {
                // An alias that is also a table's name may mean the whole row.
                _isIncomplete |= column is null && found.IsFromFiles && level.Columns.Exists(value => value.IsIn(names[0]));
                found = names.Skip(qualified is null ? 1 : 2).Aggregate(found, Part);
                return !scope.KeepsText && found.Flows is [{ Route: Route.Unchanged }]
                    && reference["query_location"]!.AsValue().TryGetValue<int>(out var place) ? found.At(place) : found;
            }

            if (level.Columns.Exists(value => value.Name is null) && !level.Columns.Exists(value => value.IsIn(names[^1])))
                return Other with { Name = names[^1] };
        }

        // Such as a whole row as a value.
        _isIncomplete |= !scope.HasOwnNames && !NoColumns.Contains(names[^1], StringComparer.OrdinalIgnoreCase);
        return Other with { Name = names[^1] };
    }
}
