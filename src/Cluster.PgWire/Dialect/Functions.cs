using System.Globalization;
using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>The text around the arguments of an aggregate or window function.</summary>
internal sealed record CallClauses(string Before = "(", string After = ")")
{
    public bool IsDistinct => Before != "(";
}

/// <summary>Chooses among the entries of <c>functions.sql</c> by PostgreSQL's rules for overloads.</summary>
internal static partial class Functions
{
    /// <summary>The capitals tell the call that multiplies a result's rows from the one in FROM.</summary>
    public const string Unnest = "UNNEST";

    private static readonly ILookup<string, Overload> Overloads = Read();

    public static Term Call(string name, List<Term> arguments, CallClauses? clauses = null)
    {
        (clauses, arguments) = (clauses ?? new(), CopiedTypes.ArgumentsOf(name, arguments));
        return (name, arguments) switch
        {
            ("avg", [{ TypeName: "int2" or "int4" or "int8" or "numeric" }]) => Numerics.Apply(
                "/", Call("sum", [Casts.Convert(arguments[0], PgType.Numeric)], clauses), Call("count", arguments, clauses)),
            ("avg", [{ TypeName: "interval" }]) => Call("/", [Call("sum", arguments, clauses), Call("count", arguments, clauses)]),
            ("min" or "max", [{ Type.Source: not null } value]) =>
                value.Like($"arg_{name}{clauses.Before}{value.Repeated()}, {Keys.Sorted(value).Sql}{clauses.After}"),
            ("sum", [{ TypeName: "interval" }]) when clauses.IsDistinct => throw Translator.Refusal("DISTINCT in a sum of intervals"),
            ("percentile_cont" or "percentile_disc", [{ Items: [_, ..] fractions }, var value]) =>
                Statistics.Percentiles(name, fractions, value, clauses),

            // DuckDB's string_agg cannot sort distinct values whose expression may raise an error.
            ("string_agg", [{ TypeName: "text" } text, { IsConstant: true, TypeName: "text" or "unknown" } glue]) when clauses.IsDistinct =>
                new($"array_to_string({Call("array_agg", [text], clauses).Sql}, concat({glue.Sql}))", PgType.Text),
            _ when clauses != new CallClauses() => Resolve(name, arguments, clauses),
            ("grouping", [_, ..]) => new($"CAST(grouping({Term.List(arguments)}) AS INTEGER)", PgType.Int4),
            ("unnest", [{ Type.Element: { } element } array]) => array.Like($"{Unnest}({array.Sql})") with { Type = element },
            ("regexp_split_to_table", _) => Call("unnest", [Call("regexp_split_to_array", arguments)]),
            ("array_to_string", [{ Type.Element: not null } array, var separator]) => Resolve(name, [Outputs(array), separator], clauses),
            ("format", [var format, .. var values]) => Texts.Format(Casts.Implicit(format, PgType.Text), values),
            ("coalesce", [_, ..]) => Numerics.Choice(Casts.Unify(arguments), all => $"coalesce({string.Join(", ", all)})"),
            ("greatest" or "least", [_, ..]) when Casts.Unify(arguments) is var all =>
                Keys.HaveOwnOrder(all[0]) ? Keys.Extreme(name, all) : all[0].Like($"{name}({Term.List(all)})"),
            ("array_position", [{ Type.Element: not null } array, var item]) when Keys.AreComputed(array) =>
                Resolve(name, [Keys.Equal(array), Keys.Equal(Casts.Implicit(item, array.Type!.Element!))], clauses),
            ("nullif", [var value, var other]) => NullIf(value, other),
            ("mod", [var left, var right]) => Operators.Apply("%", left, right),
            ("concat", [_, ..]) or ("concat_ws", [{ TypeName: "text" or "unknown" }, _, ..]) =>
                new($"{name}({string.Join(", ", arguments.Select(Output))})", PgType.Text),
            ("round" or "trunc", [{ TypeName: "numeric" } number]) => Numerics.Round(name, number, 0),
            ("round" or "trunc", [var number, { IsConstant: true } places]) => Casts.Implicit(places, PgType.Int4).Text is { } digits
                ? Numerics.Round(name, Casts.Implicit(number, PgType.Numeric), int.Parse(digits, CultureInfo.InvariantCulture))
                : Numerics.Apply("+", Casts.Implicit(number, PgType.Numeric), Numerics.Of("NULL", 0)),
            ("date_part", [var field, var time]) => DatePart(field, time),
            ("floor" or "ceil", [{ Exact: not null } number]) => Numerics.Round(name, number, 0),
            ("-", [{ Exact: not null } number]) => Numerics.Apply("-", Numerics.Of("0", 0), number),
            _ => Resolve(name, arguments, clauses),
        };
    }

    /// <summary>Whether a function is an aggregate or a window function.</summary>
    public static bool ReadsRows(string name) => Overloads[name].Any(one => one.Sql.Contains('{'));

    private static string Output(Term value) =>
        value.Type == PgType.Bool ? $"left({value.Sql}::VARCHAR, 1)"
        : value.Type?.Source is not null ? CopiedTypes.TextOf(value)
        : Casts.Convert(value, PgType.Text).Sql;

    private static Term Outputs(Term array) => new(
        $"list_transform({array.Sql}, lambda item: {Output(array.Like("item") with { Type = array.Type!.Element })})",
        PgType.Text.ToArray());

    /// <summary>The result has the type that the comparison gives the first value. Most families compare without converting it.</summary>
    private static Term NullIf(Term value, Term other)
    {
        var both = Casts.Comparable([value, other]);
        var result = value.Type is null || Casts.IsImplicit(value.Type, PgType.Numeric) ? Casts.Convert(value, both[0].Type!) : value;
        return result.Like($"CASE WHEN {both[0].Repeated()} = {both[1].Sql} THEN NULL ELSE {result.Sql} END");
    }

    private static Term DatePart(Term field, Term time)
    {
        var part = Call("extract", [field, time.TypeName == "date" ? Casts.Convert(time, PgType.Named("timestamp")!) : time]);
        return part.Scale == 0 ? new($"CAST({part.Sql} AS DOUBLE)", PgType.Float8)
            : "second".Equals(field.Text, StringComparison.OrdinalIgnoreCase)
                ? new($"(second({time.Repeated()}) + microsecond({time.Sql}) % 1000000 / 1e6)", PgType.Float8)
            : Casts.Convert(part, PgType.Float8);
    }

    private static Term Resolve(string name, List<Term> arguments, CallClauses clauses)
    {
        // An operator first assumes that an untyped operand has the type of the other.
        var assumed = char.IsLetter(name[0]) ? null : arguments.Find(argument => argument.Type is not null)?.TypeName;
        var best = Overloads[name].Where(one => one.Types.Length == arguments.Count && one.Types.Zip(arguments).All(Accepts))
            .GroupBy(one => (
                one.Types.Zip(arguments).Count(pair => pair.First == (pair.Second.Type?.Name ?? assumed)),
                one.Types.Count(type => type == "text"),
                one.Types.Count(type => type is "float8" or "timestamptz")))
            .MaxBy(rank => rank.Key)?.DistinctBy(one => string.Concat(one.Types.Where(type => type[0] != '\''))).ToList();
        if (best is not [{ Sql: not "REFUSED" } chosen] || (clauses != new CallClauses() && !chosen.Sql.Contains('{')))
        {
            var call = $"{name}({string.Join(", ", arguments.Select(argument => argument.Type?.SqlName ?? argument.Sql))})";
            var remedy = Overloads.Contains(name) ? "Other arguments may work, for example with a cast. " : "";
            throw new PgException(SqlState.UnknownFunction, $"{call} does not exist or is not supported. {remedy}{Translator.Advice}");
        }

        var values = Convert(chosen.Types, arguments);
        if (LocalTimes.Call(name, values) is { } local)
            return local;

        var result = chosen.Result switch
        {
            ['@', var number] => values[number - '1'],
            "@1[]" => values[0] with { Type = values[0].Type!.ToArray() },
            "numeric(6)" => Numerics.Of("", 6),
            [.. var element, '[', ']'] => new Term("", PgType.Named(element)!.ToArray()),
            var type => new Term("", PgType.Named(type)),
        };
        if (chosen.Sql.StartsWith("CODE", StringComparison.Ordinal))
        {
            var isNull = chosen.Sql == "CODE" && values.Exists(value => value.IsNull);
            return isNull ? result.Like($"CAST(NULL AS {result.DuckType})") : InCode(name, values, result, clauses);
        }

        var sql = Placeholder().Replace(chosen.Sql, place => place.Value switch
        {
            "@0" => name,
            "@{" => clauses.Before,
            "}" => clauses.After,
            var one when chosen.Sql.AsSpan().Count(one) > 1 => values[one[1] - '1'].Repeated(),
            var one => values[one[1] - '1'].Sql,
        });

        // After a cast, a view would show plain text.
        return result.Like(result.Type!.Source is null ? $"CAST({sql} AS {result.DuckType})" : $"({sql})");
    }

    private static Term InCode(string name, List<Term> values, Term result, CallClauses clauses)
    {
        return name switch
        {
            "to_char" when Casts.IsImplicit(values[0].Type, PgType.Float8) =>
                As(Texts.PrintNumber(values[0], values[1].Constant("format"))),
            "to_char" => TimeFormats.Print(values[0], values[1].Constant("format")),
            "to_date" or "to_timestamp" => TimeFormats.Parse(values[0], values[1].Constant("format"), result.Type!),
            "initcap" => As(Texts.Capitalize(values[0])),
            "percentile_cont" or "percentile_disc" => Statistics.Percentile(name, values[0], values[1], clauses),
            _ when !ReadsRows(name) => As(Texts.Search(name, values)),
            _ when clauses.IsDistinct => throw Translator.Refusal($"DISTINCT in {name} of integers or numerics. Cast them to float8"),
            _ => Statistics.Spread(name, values[0], clauses),
        };

        Term As(string sql) => result.Like($"CAST({sql} AS {result.DuckType})");
    }

    private static List<Term> Convert(string[] types, List<Term> arguments)
    {
        var generic = types.Zip(arguments).Where(pair => pair.First is "any" or "any[]")
            .Select(pair => pair.First == "any" ? pair.Second : pair.Second.Like("") with { Type = pair.Second.Type!.Element }).ToList();
        var common = generic.Count > 1 ? Casts.Unify(generic)[0] : null;
        return [.. types.Zip(arguments, (type, value) => type switch
        {
            "any" or "any[]" when common is null => Casts.Typed(value),
            "any" => Casts.Unify([value, common!])[0],
            "any[]" => Casts.Unify([value, common!.Like("") with { Type = common.Type!.ToArray() }])[0],
            _ => Casts.Convert(value, PgType.Named(type) ?? PgType.Text),
        })];
    }

    private static bool Accepts((string Type, Term Value) argument) => argument switch
    {
        ("any", _) => true,
        ("any[]", var value) => value.Type?.Element is not null,
        (['\'', .. var pattern, _], var value) => value is { IsConstant: true, TypeName: "text" or "unknown" }
            && (value.Text is null || Regex.IsMatch(value.Text, $@"(?is)^({pattern})\z", RegexOptions.CultureInvariant)),
        var (type, value) => Casts.IsImplicit(value.Type, PgType.Named(type)!),
    };

    private static ILookup<string, Overload> Read()
    {
        using var file = new StreamReader(typeof(Functions).Assembly.GetManifestResourceStream("functions.sql")!);
        return (from entry in Entry().Matches(file.ReadToEnd())
                from types in Combinations(entry.Groups[2].Value.Split(", ", StringSplitOptions.RemoveEmptyEntries))
                from name in entry.Groups[1].Value.Split(' ')
                select (name, overload: new Overload(types, entry.Groups[3].Value, entry.Groups[4].Value)))
            .ToLookup(pair => pair.name, pair => pair.overload);

        static IEnumerable<string[]> Combinations(string[] types) => types is [var first, .. var rest]
            ? (first[0] == '\'' ? [first] : first.Split('|')).SelectMany(_ => Combinations(rest), (type, more) => (string[])[type, .. more])
            : [[]];
    }

    [GeneratedRegex(@"^(?!--)(\S.*?) \((.*?)\) (\S+) =\s+([^;]+);", RegexOptions.Multiline)]
    private static partial Regex Entry();

    [GeneratedRegex("@[0-9{]|}")]
    private static partial Regex Placeholder();

    private sealed record Overload(string[] Types, string Result, string Sql);
}
