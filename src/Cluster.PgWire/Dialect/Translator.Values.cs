using System.Globalization;

namespace Cluster.PgWire;

/// <summary>The operands of expressions: constants, parameters, columns, calls and subqueries.</summary>
internal sealed partial class Translator
{
    /// <summary>The value of a parameter. An untyped one gets its type from its first use.</summary>
    public static Term ValueOf(int index, List<PgType?> types, List<Parameter>? values)
    {
        var value = Term.Untyped(types[index]?.Name == "bpchar" ? values?[index].Text?.TrimEnd(' ') : values?[index].Text);
        return types[index] is { } type ? Casts.Convert(value, Casts.Plain(type)) : value with { OnTyped = to => types[index] ??= to };
    }

    private static Term Number(string text) => Casts.Convert(
        Term.Untyped(text),
        int.TryParse(text, CultureInfo.InvariantCulture, out _) ? PgType.Int4
        : long.TryParse(text, CultureInfo.InvariantCulture, out _) ? PgType.Int8 : PgType.Numeric);

    private Term Primary()
    {
        _ = _reader.Take("pg_catalog", ".");
        return (_reader.Next, _reader.Peek(1)) switch
        {
            _ when _reader.SeesNumber => Number(_reader.Read()),
            (var token, _) when DialectReader.IsString(token) => Term.Untyped(_reader.String()),
            (['$', ..], _) => Placeholder(),
            ("true" or "false", _) => Casts.Convert(Term.Untyped(_reader.Read()), PgType.Bool),
            ("(", _) => _reader.InParentheses(() => SeesQuery ? [Scalar()] : _reader.List(Expression)) is var row && row is [var only]
                ? only
                : CompareRow(row),
            _ when _reader.Take("null") => Term.Untyped(null),
            _ when _reader.Take("case") => Case(),
            _ when _reader.Take("array", "[") => ArrayItems().Named("array"),
            ("current_date" or "current_timestamp" or "localtimestamp", _) when _reader.Read() is var name =>
                Functions.Call(name, []).Named(name),
            ("current_user" or "session_user", _) => Casts.Typed(Term.Untyped(login.User)).Named(_reader.Read()),
            (_, "(") => Call(_reader.Name()),
            (_, ".") when _reader.Peek(3) == "(" => throw new PgException(
                SqlState.UnknownFunction, $"The function {_reader.Next}.{_reader.Peek(2)} does not exist. Cluster has only built-in ones."),
            ("timestamp" or "time", "with" or "without") or ("double", "precision") or (_, ['\'', ..]) => TypedLiteral(),
            _ => _reader.SeesName ? Column() : throw _reader.Unexpected(),
        };
    }

    private Term Column()
    {
        var name = _reader.Peek(3) == "." ? _reader.TableName() : _reader.Name();
        return _reader.Take(".") ? _scope.Find(name, _reader.Name()) : _scope.Find(null, name);
    }

    private Term Placeholder() => ValueOf(ParameterIndex(), Types, values);

    private int ParameterIndex() => PgWire.Statement.IndexOf(new(SqlTokenKind.Parameter, _reader.Read(), 0), Types.Count);

    private Term TypedLiteral()
    {
        var (type, name, _) = TypeName();
        var text = _reader.String();
        if (name == "interval" && int.TryParse(text, CultureInfo.InvariantCulture, out _))
            text += $" {_reader.TakeAny("year", "month", "day", "hour", "minute", "second") ?? "second"}";

        ThrowIfIntervalField(type);
        return Casts.Convert(Term.Untyped(text), type) with { Name = name };
    }

    private Term Scalar()
    {
        var rows = OneColumn();
        return Casts.Typed(rows.Columns[0]).Like($"({rows.Sql})").Named(rows.Columns[0].Name);
    }

    private Term ArrayItems()
    {
        var items = _reader.Next == "]" ? [] : _reader.List(Expression);
        _reader.Expect("]");
        return Casts.ArrayOf(items, null);
    }

    private Term Case()
    {
        var subject = _reader.Next == "when" ? null : Casts.Typed(Expression());
        var (tests, results) = (new List<string>(), new List<Term>());
        do
        {
            _reader.Expect("when");
            tests.Add(subject is null ? Condition() : Counted(Operators.Apply("=", subject, Expression())).Repeated());
            _reader.Expect("then");
            results.Add(Expression());
        }
        while (_reader.Next == "when");
        var otherwise = _reader.Take("else") ? Expression() : Term.Untyped(null);
        _reader.Expect("end");
        results = Casts.Unify([.. results, otherwise]);
        var value = Numerics.Choice(
            results, all => $"CASE {string.Concat(tests.Zip(all, (test, result) => $"WHEN {test} THEN {result} "))}ELSE {all[^1]} END");
        return otherwise.HasOwnName ? value.Named(otherwise.Name) : value with { Name = "case" };
    }

    private Term Call(string name)
    {
        if (name == "exists")
            return Term.Condition($"EXISTS ({_reader.InParentheses(Query).Sql})").Named(name);

        if (name == "cast")
            return _reader.InParentheses(() => Expression() is var value && _reader.Take("as") ? Cast(value) : throw _reader.Unexpected());

        var grouped = _scope.ComputedKeys;
        _scope.ComputedKeys = grouped.Count > 0 && SeesAggregate(name) ? [] : grouped;
        _reader.Expect("(");
        var isDistinct = _reader.TakeAny("distinct", "all") == "distinct";
        var countsRows = name == "count" && _reader.Take("*");
        var arguments = countsRows || _reader.Next == ")" ? [] : Arguments(ref name);
        arguments = name == "count" && isDistinct ? arguments.ConvertAll(Keys.Equal) : arguments;

        // PostgreSQL removes duplicates by sorting.
        var collectsDistinct = isDistinct && name is "array_agg" or "string_agg" && arguments is [{ IsConstant: false }, ..];
        var order = _reader.Next != "order" && collectsDistinct
            ? $" ORDER BY {arguments[0].Sql}"
            : OrderBy(() => Keys.Sorted(KeyValue()).Sql);
        _reader.Expect(")");
        var isOrderedSet = name is "percentile_cont" or "percentile_disc" or "mode";
        var hasModifiers = isDistinct || order is not "";
        if (isOrderedSet != _reader.Take("within", "group") || (isOrderedSet && hasModifiers))
            throw new PgException(SqlState.WrongKind, "WITHIN GROUP (ORDER BY ...) goes with percentile_cont, percentile_disc and mode.");

        order = isOrderedSet ? _reader.InParentheses(() => WithinGroup(arguments)) : order;
        var filter = _reader.Take("filter") ? $" FILTER ({_reader.InParentheses(() => Clause("where"))})" : "";
        var window = !_reader.Take("over") ? "" : isOrderedSet ? throw Refusal($"OVER for {name}") : Over();
        _scope.ComputedKeys = grouped;
        return Functions.Call(name, arguments, new(isDistinct ? "(DISTINCT " : "(", $"{order}){filter}{window}")).Named(name);
    }

    /// <summary>Adds the sorted value to the arguments. These aggregates skip NULLs, so those come last.</summary>
    private string WithinGroup(List<Term> arguments)
    {
        _reader.Expect("order", "by");
        arguments.Add(KeyValue());
        var direction = _reader.TakeAny("asc", "desc");
        _ = _reader.Take("nulls", "first") || _reader.Take("nulls", "last");
        var key = Keys.Sorted(arguments[^1]).Sql;

        // With a single descending key, DuckDB would take a constant value of mode for a fraction, and return 1 minus it.
        return $" ORDER BY {key} {direction} NULLS LAST{(arguments.Count == 1 && direction == "desc" ? $", {key}" : "")}";
    }

    /// <summary>Whether the arguments that follow are computed from the rows before GROUP BY.</summary>
    private bool SeesAggregate(string name)
    {
        var start = _reader.Position;
        do
            _reader.InParentheses(() => _reader.SkipTo());
        while (_reader.Take("filter") || _reader.Take("within", "group"));
        var isAggregate = _reader.Next != "over" && Functions.ReadsRows(name);
        _reader.Position = start;
        return isAggregate;
    }

    private List<Term> Arguments(ref string name)
    {
        switch (name)
        {
            case "extract":
                return [Term.Untyped(DialectReader.IsString(_reader.Next) ? _reader.String() : _reader.Name()), After("from")];
            case "position":
                var sought = Expression(Rank.Like);
                return [After("in"), sought];
            case "trim":
                name = _reader.TakeAny("leading", "trailing", "both") switch { "leading" => "ltrim", "trailing" => "rtrim", _ => "btrim" };
                var first = _reader.Next == "from" ? [] : _reader.List(Expression);
                return _reader.Take("from") ? [Expression(), .. first] : first;
            case "make_interval":
                return NamedArguments("years", "months", "weeks", "days", "hours", "mins", "secs");
            default:
                var all = _reader.List(Expression);
                return name != "substring" || _reader.Next == ")" ? all
                    : [.. all, _reader.Take("from") ? Expression() : Number("1"), .. _reader.Take("for") ? (Term[])[Expression()] : []];
        }

        Term After(string word) => _reader.Take(word) ? Expression() : throw _reader.Unexpected();
    }

    /// <summary>Reads arguments by position, and then by name. The others are 0.</summary>
    private List<Term> NamedArguments(params string[] names)
    {
        var (given, position) = (new Dictionary<string, Term>(), 0);
        do
        {
            var name = _reader.Peek(1) is "=>" or ":" ? _reader.Name()
                : position == given.Count ? names.ElementAtOrDefault(position++) : null;
            _ = _reader.Take("=>") || _reader.Take(":", "=");
            if (!names.Contains(name) || !given.TryAdd(name!, Expression()))
                throw new PgException(SqlState.UnknownFunction, $"Give each of these arguments at most once: {string.Join(", ", names)}.");
        }
        while (_reader.Take(","));
        return [.. names.Select(name => given.GetValueOrDefault(name) ?? Number("0"))];
    }
}
