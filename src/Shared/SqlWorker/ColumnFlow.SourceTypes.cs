using System.Text.Json.Nodes;

namespace Cluster.Sql.Protocol;

/// <summary>
/// Follows the columns that have a <see cref="SourceType"/>, and notes the first use whose result would depend on their text. Showing a
/// column is always right, and a cast to VARCHAR asks for the text.
/// </summary>
internal sealed partial class ColumnFlow
{
    /// <summary>Functions that return one of the values of their first argument, without looking at it.</summary>
    private static readonly string[] Passing =
        ["any_value", "first", "last", "arg_min", "arg_max", "min_by", "max_by", "first_value", "last_value", "lag", "lead"];

    private static readonly string[] OfDescription = ["column_name", "column_type", "null", "key", "default", "extra"];

    /// <summary>The calls for which <see cref="Match"/> or <see cref="Choice"/> decides.</summary>
    private static readonly string[] Matching = ["COMPARE_IN", "COMPARE_NOT_IN", "OPERATOR_COALESCE", "nullif"];

    /// <summary>PostgreSQL matches a pattern against a <c>char(n)</c> with its padding.</summary>
    private static readonly string[] OfPatterns =
    [
        "~~", "!~~", "~~*", "!~~*", "like_escape", "not_like_escape", "ilike_escape", "not_ilike_escape", "regexp_matches",
        "regexp_full_match",
    ];

    /// <summary>Functions that can only mean the text of a label or of a document.</summary>
    private static readonly string[] OfText =
    [
        "~~", "!~~", "~~*", "!~~*", "starts_with", "ends_with", "contains", "regexp_matches", "regexp_extract", "length", "upper", "lower",
        "replace", "left", "right", "substr", "substring", "string_agg",
    ];

    /// <summary>Whether to follow the constructs through which no column of a file could be given another type.</summary>
    public bool ChecksSourceTypes { get; init; }

    /// <summary>Whether a parameter's value is a string that ends in a space.</summary>
    public Func<string, bool>? EndsInSpace { get; init; }

    /// <summary>The result's columns, each with its source's type if it shows values of only one.</summary>
    public IReadOnlyList<(string Name, SourceType? Type)> ShownTypes { get; private set; } = [];

    /// <summary>The values that have their type from <see cref="SourceType.Mark"/>, and not from a table.</summary>
    public List<FileColumn> Marked { get; } = [];

    private static IEnumerable<FileColumn> Sourced(Value value) =>
        value.Flows.Where(flow => flow is { Route: < Route.CastToText, Column.SourceType: not null }).Select(flow => flow.Column);

    private static SourceType? SourceTypeOf(Value value) =>
        Sourced(value).Select(column => column.SourceType).Distinct().ToList() is [var only] ? only : null;

    /// <summary>Notes a use of a value, unless it is right for the value's type.</summary>
    private static void Use(Value value, string verb, Func<SourceType, bool> isRight)
    {
        foreach (var column in Sourced(value).Where(column => !column.SourceType!.IsPadded && !isRight(column.SourceType)))
            column.WrongUse ??= verb;
    }

    private static void UsePadding(Value value, string verb)
    {
        foreach (var column in Sourced(value).Where(column => column.SourceType!.IsPadded))
            column.WrongUse ??= verb;
    }

    /// <summary>Whether the call is a LIKE whose last % takes any padding, and of whose pattern nothing else can match a space.</summary>
    private static bool IgnoresPadding(string function, Value pattern) =>
        function.Contains('~', StringComparison.Ordinal) && pattern.Literal is [.., '%'] text && !text.AsSpan().ContainsAny(' ', '_');

    private static void UseAsKey(Value key) => Use(key, "group by it", type => type.HasOneSpelling);

    /// <summary>Only a label has no other spelling in a literal.</summary>
    private static void UseInComparison(Value value, Value other, bool isOrder)
    {
        Use(value, "compare it", type => !isOrder && (type.IsEnum || (type.HasOneSpelling && type == SourceTypeOf(other))));
        if (other.Literal is [.., ' '])
            UsePadding(value, "compare it with a value that ends in a space");
    }

    private static void UseInCast(Value value, string target) => Use(value, "cast it", type => type.CanBeCastTo(target));

    private static void UseInFunction(Value value, string function) =>
        Use(value, function is "" or [>= 'A' and <= 'Z', ..] ? "compute with it" : $"apply {function} to it", type => type switch
        {
            // PostgreSQL's concat takes the text of any type too.
            _ when function is "concat" or "concat_ws" => true,
            { IsEnum: true } => OfText.Contains(function) || function is "||" or "to_json",
            { IsJson: true } => OfText.Contains(function) || function is "->" or "->>" or "from_json"
                || function.StartsWith("json", StringComparison.Ordinal),
            _ => false,
        });

    /// <summary>Returns null for a call that the rules for all columns cover.</summary>
    private Value? CallWithSourceTypes(JsonObject call, string name, List<Value> arguments)
    {
        if (ChecksSourceTypes && name == "replace" && arguments is [var value, { Literal: "" }, { Literal: { } mark }]
            && mark.Split('\n', 2) is [var column, var described] && SourceType.Parse(described) is { } marked)
        {
            Marked.Add(new FileColumn(column, new SqlType(FileColumn.Text), isInferred: true) { SourceType = marked });
            return Sourced(value).Any() ? value : new Value(FileColumn.Text, [new Flow(Marked[^1])]);
        }

        // The database postgresql writes ILIKE with lower on both sides.
        if (ChecksSourceTypes && name == "lower" && arguments is [var cased]
            && (cased.Literal is not null || SourceTypeOf(cased) is { IsPadded: true }))
        {
            return cased with { Name = "" };
        }

        if (OfPatterns.Contains(name) && arguments is [var tested, var pattern, ..] && !IgnoresPadding(name, pattern))
            UsePadding(tested, "match it with this pattern");

        if (!arguments.SelectMany(Sourced).Any() || Matching.Contains(name))
            return null;

        if (Passing.Contains(name))
        {
            Computed(arguments.Skip(1), name);
            return arguments[0] with { Name = "", IsPicked = true };
        }

        if (name.StartsWith("COMPARE_", StringComparison.Ordinal))
            arguments.ForEach(one => arguments.ForEach(other => UseInComparison(one, other, isOrder: true)));
        else if (name is not ("OPERATOR_IS_NULL" or "OPERATOR_IS_NOT_NULL" or "count" or "typeof"))
            arguments.ForEach(argument => UseInFunction(argument, name));

        if ((bool?)call["distinct"] == true)
            arguments.ForEach(UseAsKey);

        return new Value(name is "||" or "upper" or "lower" or "concat" or "->>" ? FileColumn.Text : "", []);
    }

    /// <summary>Repeats the recursive part until no further column reaches the result.</summary>
    private List<Value> Recursive(JsonNode query, Scope scope)
    {
        var columns = Renamed(Query(query["left"]!, scope), Names(query, "aliases"));
        for (var reached = -1; reached < Reached();)
        {
            reached = Reached();
            var next = Query(query["right"]!, scope with { Defined = [(Text(query, "cte_name"), columns), .. scope.Defined] });
            _isIncomplete |= next.Count != columns.Count || Items(query, "key_targets").Count > 0;
            columns = [.. columns.Zip(next, Combined)];
        }

        if (!(bool)query["union_all"]!)
            columns.ForEach(UseAsKey);

        return columns;

        int Reached() => columns.Sum(column => Sourced(column).DistinctBy(one => one.SourceType).Count());
    }
}
