namespace Cluster.PgWire;

/// <summary>PostgreSQL's binary operators.</summary>
internal static class Operators
{
    public static Term Apply(string symbol, Term left, Term right) => symbol switch
    {
        // DuckDB would merge two bounds into a BETWEEN, which fails for lists.
        "<" or "<=" or ">" or ">=" when IsArray(left) || IsArray(right) =>
            Term.Condition($"({Compare(symbol, left, right)})::INTEGER::BOOLEAN"),
        "=" or "<>" or "!=" or "<" or "<=" or ">" or ">=" or "IS DISTINCT FROM" => Term.Condition(Compare(symbol, left, right)),
        "+" or "-" or "*" or "/" or "%" when (left.Type ?? right.Type) is not null
            && Casts.IsImplicit(left.Type, PgType.Float8) && Casts.IsImplicit(right.Type, PgType.Float8) => Arithmetic(symbol, left, right),
        "->" or "->>" when Documents.AreIn(left) => Documents.Part(left, right, asText: symbol == "->>"),
        "@>" when Documents.AreIn(left) || Documents.AreIn(right) => Documents.Contains(left, right),
        "@>" when IsArray(left) || IsArray(right) => ArrayTexts.Contains(left, right),
        "<@" => Apply("@>", right, left),
        "||" when (Casts.IsImplicit(left.Type, PgType.Text) || Casts.IsImplicit(right.Type, PgType.Text))
            && JoinsAsText(left) && JoinsAsText(right) =>
            Concatenate(Casts.Convert(left, PgType.Text), Casts.Convert(right, PgType.Text)),
        "~~" or "~~*" => Like(left, right, "\\", ignoresCase: symbol == "~~*"),
        "~" or "~*" when left.Type?.Source is { IsCaseless: true } => Apply("~*", CopiedTypes.CaselessAsText(left), right),
        "~" or "~*" => Match(Casts.Implicit(left, PgType.Text), Casts.Implicit(right, PgType.Text), ignoresCase: symbol == "~*"),
        ['!', '~', ..] => Term.Condition($"NOT {Apply(symbol[1..], left, right).Sql}"),
        _ => Functions.Call(symbol, [left, right]),
    };

    public static Term Like(Term value, Term pattern, string escape, bool ignoresCase)
    {
        ignoresCase |= value.Type?.Source is { IsCaseless: true };
        (value, pattern) = (Casts.Implicit(CopiedTypes.CaselessAsText(value), PgType.Text), Casts.Implicit(pattern, PgType.Text));
        var clause = escape is "" || pattern.Text?.Contains(escape, StringComparison.Ordinal) == false ? ""
            : escape is [< '\x7f' and not ('%' or '_') and var one] && !char.IsLetter(one) ? $" ESCAPE {SqlText.Quoted(escape)}"
            : throw Translator.Refusal($"the escape character {escape}");
        return Term.Condition(
            ignoresCase ? $"lower({value.Sql}) LIKE lower({pattern.Sql}){clause}" : $"{value.Sql} LIKE {pattern.Sql}{clause}");
    }

    public static Term In(Term value, IReadOnlyList<Term> items)
    {
        var all = Casts.Comparable([value, .. items]);
        return Term.Condition(items.Count == 0 ? $"false AND {all[0].Sql} IS NULL" : $"{all[0].Sql} IN ({Term.List(all.Skip(1))})");
    }

    /// <summary>Applies an operator with ANY or ALL to an array's elements.</summary>
    public static Term Quantify(string symbol, Term value, Term array, bool isAll)
    {
        array = ArrayTexts.Open(Casts.Convert(array, array.Type ?? Casts.Typed(value).Type!.ToArray()), ignoresShape: true);
        var element = array.Type!.Element ?? throw new PgException(SqlState.TypeMismatch, "ANY and ALL need an array or a subquery.");
        if (array.Items is { } items && (symbol, isAll) is ("=", false) or ("<>" or "!=", true))
            return Term.Condition($"{(isAll ? "NOT " : "")}{In(value, [.. items.Select(item => Casts.Convert(item, element))]).Sql}");

        var test = Casts.Implicit(Apply(symbol, value, array.Like("item") with { Type = element }), PgType.Bool).Repeated();
        var results = $"list_transform({array.Repeated()}, lambda item: {test})";
        return Term.Condition(
            $"CASE WHEN list_contains({results}, {!isAll}) THEN {!isAll} WHEN list_count({results}) = len({array.Sql}) THEN {isAll} END");
    }

    private static string Compare(string symbol, Term left, Term right) =>
        string.Join($" {symbol} ", Casts.Comparable([left, right], symbol).Select(operand => operand.Sql));

    private static bool IsArray(Term value) => value.Type is { Element: not null } or { Source.Element: not null };

    /// <summary>Other types may have an operator <c>||</c> of their own.</summary>
    private static bool JoinsAsText(Term value) =>
        value.Type?.Source is null or { IsEnum: true } or { IsCaseless: true } && value.TypeName is not ("jsonb" or "bytea");

    private static Term Concatenate(Term left, Term right) => left.IsConstant && right.IsConstant
        ? Casts.Typed(Term.Untyped(left.IsNull || right.IsNull ? null : left.Text + right.Text))
        : new($"CAST({left.Sql} || {right.Sql} AS VARCHAR)", PgType.Text);

    private static Term Arithmetic(string symbol, Term left, Term right)
    {
        var (first, second) = (left.Type ?? right.Type!, right.Type ?? left.Type!);
        var type = Casts.IsImplicit(first, second) ? second : first;
        type = type.Name == "float4" && first != second ? PgType.Float8 : type;
        (left, right) = (Casts.Convert(left, type), Casts.Convert(right, type));
        if (type == PgType.Numeric)
            return Numerics.Apply(symbol, left, right);

        var operand = symbol is not ("/" or "%") || (Casts.IsInteger(type) && right is { IsConstant: true, Text: not "0" })
            ? right.Sql
            : $"CASE WHEN {right.Repeated()} = 0 THEN error('division by zero') ELSE {right.Sql} END";
        return Casts.IsInteger(type) ? left.Like($"({left.Sql} {(symbol == "/" ? "//" : symbol)} {operand})")
            : symbol == "%" ? Functions.Call(symbol, [left, right])
            : left.Like($"({left.Sql} {symbol} {operand})");
    }

    private static Term Match(Term value, Term pattern, bool ignoresCase) =>
        pattern.IsNull ? Apply("=", value, pattern) : Texts.Matches(value, new(pattern.Constant("regular expression"), ignoresCase));
}
