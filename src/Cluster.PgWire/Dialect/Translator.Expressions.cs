namespace Cluster.PgWire;

/// <summary>Operators, by PostgreSQL's precedence.</summary>
internal sealed partial class Translator
{
    private enum Rank
    {
        None,
        Or,
        And,
        Not,
        Is,
        Comparison,
        Like,
        Other,
        Sum,
        Product,
        Power,
        Zone,
        Sign,
        Cast,
    }

    private Rank NextRank => _reader.Next switch
    {
        "or" => Rank.Or,
        "and" => Rank.And,
        "is" or "isnull" or "notnull" => Rank.Is,
        "=" or "<>" or "!=" or "<" or "<=" or ">" or ">=" => Rank.Comparison,
        "between" or "in" or "like" or "ilike" or "not" => Rank.Like,
        "+" or "-" => Rank.Sum,
        "*" or "/" or "%" => Rank.Product,
        "^" => Rank.Power,
        "collate" => Rank.Zone,
        "at" when _reader.Peek(1) == "time" => Rank.Zone,
        "::" or "[" => Rank.Cast,
        [var first, ..] when "+-*/<>=~!@#%^&|`?".Contains(first) => Rank.Other,
        _ => Rank.None,
    };

    private static Term Negated(Term test, bool negates) => negates ? Term.Condition($"NOT {test.Sql}") : test;

    private string Condition(Rank above = Rank.None) => Casts.Implicit(Expression(above), PgType.Bool).Sql;

    private Term Expression() => Expression(Rank.None);

    private Term Expression(Rank above) => Nested(() =>
    {
        var value = Counted(_scope.Grouped(Prefixed()));
        for (var last = Rank.None; NextRank is var rank && rank > above; last = rank)
            value = rank == last && rank == Rank.Comparison ? throw _reader.Unexpected() : Counted(_scope.Grouped(Infix(value, rank)));

        return value;
    });

    private Term Prefixed() => _reader.TakeAny("not", "-", "+", "~") switch
    {
        null => Primary(),
        "not" => Term.Condition($"NOT {Condition(Rank.And)}"),
        "-" when _reader.SeesNumber && _reader.Peek(1) != "::" => Number($"-{_reader.Read()}"),
        var symbol => Functions.Call(symbol, [Expression(symbol == "~" ? Rank.Other : Rank.Sign)]),
    };

    private Term Infix(Term left, Rank rank)
    {
        var negates = _reader.Take("not");
        var symbol = negates && NextRank != Rank.Like ? throw _reader.Unexpected() : _reader.Read();
        switch (symbol)
        {
            case "and" or "or":
                List<string> conditions = [Casts.Implicit(left, PgType.Bool).Sql, Condition(rank)];
                while (_reader.Take(symbol))
                    conditions.Add(Condition(rank));

                return Term.Condition(string.Join($" {symbol} ", conditions));
            case "::":
                return Cast(left);
            case "[":
                left = ArrayTexts.Open(left);
                var index = Casts.Implicit(Expression(), PgType.Int8).Repeated();
                _reader.Expect("]");
                var item = left.Like($"CASE WHEN {index} > 0 THEN list_extract({left.Sql}, {index}) END").Named(left.Name);
                return item with { Type = left.Type?.Element ?? throw Refusal($"a subscript of {left.Type?.SqlName ?? left.TypeName}") };
            case "collate":
                return _reader.Name() is "C" or "default" ? Casts.Implicit(left, PgType.Text) : throw Refusal("this collation");
            case "at":
                _reader.Expect("time", "zone");
                return Functions.Call("timezone", [Expression(rank), left]).Named("timezone");
            case "is" or "isnull" or "notnull":
                return symbol == "is" ? Is(left) : Term.Condition($"{left.Sql} {symbol}");
            case "between":
                var lower = Operators.Apply(">=", left, Expression(rank)).Repeated();
                _reader.Expect("and");
                return Negated(Term.Condition($"{lower} AND {Operators.Apply("<=", left, Expression(rank)).Sql}"), negates);
            case "in":
                return Negated(
                    _reader.InParentheses(() => SeesQuery ? Compare("=", left, "ANY") : Operators.In(left, _reader.List(Expression))),
                    negates);
            default:
                if (symbol is "like" or "ilike")
                    symbol = $"{(negates ? "!" : "")}~~{(symbol == "like" ? "" : "*")}";

                if (_reader.TakeAny("any", "some", "all") is { } quantifier)
                {
                    return _reader.InParentheses(() => SeesQuery && rank == Rank.Comparison
                        ? Compare(symbol, left, quantifier)
                        : Operators.Quantify(symbol, left, Expression(), quantifier == "all"));
                }

                var right = Expression(rank);
                return rank == Rank.Like && _reader.Take("escape")
                    ? Negated(Operators.Like(left, right, _reader.String(), symbol[^1] == '*'), negates)
                    : Operators.Apply(symbol, left, right);
        }
    }

    private Term Is(Term value)
    {
        var not = _reader.TakeAny("not");
        return _reader.TakeAny("null", "true", "false", "unknown") is { } test
            ? Term.Condition($"{(test == "null" ? value : Casts.Implicit(value, PgType.Bool)).Sql} IS {not} {test}")
            : _reader.Take("distinct", "from") ? Negated(Operators.Apply("IS DISTINCT FROM", value, Expression(Rank.Is)), not is not null)
            : throw _reader.Unexpected();
    }

    /// <summary>Compares a value with the rows of a subquery.</summary>
    private Term Compare(string symbol, Term value, string quantifier)
    {
        var rows = Project(OneColumn(), (column, _) =>
        {
            var both = Casts.Comparable([value, Casts.Typed(column)], symbol);
            value = both[0];
            return both[1];
        });
        return Term.Condition($"{value.Sql} {symbol} {quantifier} ({rows.Sql})");
    }

    /// <summary>Reads the comparison after a list of values in parentheses.</summary>
    private Term CompareRow(List<Term> row)
    {
        if (_reader.TakeAny("=", "<>", "!=") is { } symbol)
            return Negated(Term.Condition(Other()), symbol != "=");

        var negates = _reader.Take("not");
        var test = _reader.Take("in")
            ? _reader.InParentheses(() => SeesQuery ? InRows(row, Query()) : string.Join(" OR ", _reader.List(Other)))
            : throw Refusal("a row of values, except before =, <> and IN");
        return Negated(Term.Condition(test), negates);

        string Other() => _reader.InParentheses(() => _reader.List(Expression)) is var other && other.Count == row.Count
            ? string.Join(" AND ", row.Zip(other, (left, right) => Counted(Operators.Apply("=", left, right)).Repeated()))
            : throw WrongCount();
    }

    /// <summary>DuckDB's IN has other rules for a row with NULL. Only such rows are compared with each row of the other side.</summary>
    private static string InRows(List<Term> row, Rows rows)
    {
        var pairs = rows.Columns.Count == row.Count
            ? row.Zip(rows.As("_q"), (left, right) => Casts.Comparable([left, Casts.Typed(right)])).ToList()
            : throw WrongCount();
        var (values, others) = (pairs.ConvertAll(pair => pair[0]), Project(rows, (_, i) => pairs[i][1]));
        var equal = string.Join(" AND ", values.Select((_, i) => $"_l.c{i} = _r.c{i}"));
        var whole = new Term($"(SELECT row({Term.List(others.As("_r"))}) FROM ({others.Sql}) _r)", null).Repeated();
        return $"CASE WHEN NOT ({HasNull(values)}) AND row({Term.List(values)}) IN {whole} THEN true "
            + $"WHEN {IsUnknown(HasNull(values), "true")} OR {IsUnknown("true", HasNull(others.As("_r")))} THEN NULL ELSE false END";

        string IsUnknown(string left, string right) =>
            $"EXISTS (SELECT 1 FROM (SELECT {Items(values)} WHERE {left}) _l, ({others.Sql}) _r WHERE ({right}) AND ({equal}) IS NULL)";

        static string HasNull(List<Term> side) => string.Join(" OR ", side.Select(value => $"{value.Repeated()} IS NULL"));
    }

    private Rows OneColumn() => Query() is { Columns.Count: 1 } rows
        ? rows
        : throw new PgException(SqlState.SyntaxError, "This subquery must return one column.");

    /// <summary>Reads a type, and converts a value to it.</summary>
    private Term Cast(Term value)
    {
        var (type, name, size) = TypeName();
        var result = Casts.Convert(value, type);
        result = (type.Name, size) switch
        {
            (_, []) => result with { Column = null },
            ("text", [var length]) => result.Like($"left({result.Sql}, {length})"),
            ("numeric", [var digits, ..]) when Numerics.Round("round", result, size.ElementAtOrDefault(1)) is var rounded =>
                rounded.Like($"CAST({rounded.Sql} AS DECIMAL({digits},{rounded.Scale}))"),
            _ => throw Refusal($"a size for the type {name}"),
        };
        return result with { Name = value.HasOwnName ? value.Name : name, HasOwnName = value.HasOwnName };
    }

    private (PgType Type, string Name, List<int> Size) TypeName()
    {
        _ = _reader.Take("pg_catalog", ".");
        var name = _reader.Take("double", "precision") ? "float8" : _reader.Take("character", "varying") ? "varchar" : _reader.Name();
        var size = _reader.Next == "(" ? _reader.InParentheses(() => _reader.List(_reader.Integer)) : [];
        name += _reader.Take("with", "time", "zone") ? "tz" : "";
        _ = _reader.Take("without", "time", "zone");
        (name, size) = (name, size) switch
        {
            ("float", _) => (size is [<= 24] ? "float4" : "float8", []),
            ("time" or "timestamp" or "timestamptz", [6]) => (name, []),
            _ => (name, size),
        };
        var type = PgType.Named(name) is { Name: not ("bpchar" or "name" or "oid") } known
            ? known
            : FindCopiedType(name) ?? throw Refusal($"the type {name}");
        ThrowIfIntervalField(type);
        var label = name == "varchar" || type.Source is not null ? name : type.Name;
        return (Casts.Plain(_reader.Take("[", "]") ? type.ToArray() : type), label, size);
    }

    /// <summary>A cast can name an enum or citext if a table of the statement has that type.</summary>
    private PgType? FindCopiedType(string name) => sources.Values.SelectMany(columns => columns)
        .Select(column => SourceType.Parse(column.Type)).Select(type => type?.Element ?? type)
        .FirstOrDefault(type => type is { IsEnum: true } or { IsCaseless: true } && SqlToken.Unquoted(type.Name) == name) is { } found
        ? PgType.Of(found)
        : null;

    /// <summary>The field would be taken for an alias.</summary>
    private void ThrowIfIntervalField(PgType? type)
    {
        if (type?.Name == "interval" && _reader.Next is "year" or "month" or "day" or "hour" or "minute" or "second")
            throw Refusal("a unit after this interval");
    }
}
