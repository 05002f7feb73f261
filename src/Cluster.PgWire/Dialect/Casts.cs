using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>PostgreSQL's conversions between types.</summary>
internal static class Casts
{
    private const string Number = @"[-+]?(?:[0-9]+\.?[0-9]*|\.[0-9]+)(?:[eE][-+]?[0-9]{1,3})?";
    private const string Day = "[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}";
    private const string Time = @"[0-9]{1,2}:[0-9]{2}(?::[0-9]{2}(?:\.[0-9]{1,6}0*)?)?";
    private const string Offset = "(?:Z| ?[-+][0-9]{2}(?::?[0-9]{2})?)";
    private const string Minutes = "([ T][0-9]+:[0-9]+)([-+Z])";
    private const string Span = @"(?i:-?[0-9]+ *(?:year|mon|month|week|day|hour|min|minute|millisecond|microsecond)s?"
        + @"|-?[0-9]+(?:\.[0-9]{1,6})? *(?:sec|second)s?|-?[0-9]+[dhms])";

    /// <summary>Each type converts implicitly to the later ones of its family.</summary>
    private static readonly string[][] Families =
        [["int2", "int4", "int8", "numeric", "float4", "float8"], ["date", "timestamp", "timestamptz"]];

    private static readonly ConcurrentDictionary<string, Regex> Forms = [];

    public static bool IsInteger(PgType? type) => type?.Name is "int2" or "int4" or "int8";

    public static bool IsImplicit(PgType? from, PgType to) => from is null || from == to
        || (from.Element is not null && to.Element is not null && IsImplicit(from.Element, to.Element))
        || Array.Exists(Families, family => family.IndexOf(from.Name) is >= 0 and var rank && rank < family.IndexOf(to.Name));

    /// <summary>Merges the types that behave alike here.</summary>
    public static PgType Plain(PgType type) => type.Element is { } element ? Plain(element).ToArray()
        : type.Name is "name" or "bpchar" or "varchar" or "oid" ? PgType.Named(type.DuckName)!
        : type;

    public static Term Typed(Term value) => Convert(value, value.Type ?? PgType.Text);

    public static Term Implicit(Term value, PgType type) => IsImplicit(value.Type, type) || IsFittingCopiedArray(value, type)
        ? Convert(value, type)
        : throw new PgException(SqlState.TypeMismatch, $"A value is {value.Type!.SqlName} where {type.SqlName} is needed. Add a cast.");

    /// <summary>Converts a value for a table's column.</summary>
    public static Term Assign(Term value, Term column)
    {
        if (column.Original is not null)
            CopiedTypes.CheckAssignment(value, column);

        // A table that has been a copy stores the text of such a column.
        var type = column.Original is null ? column.Type! : PgType.Text;
        var isStoredAlike = type.DuckName == value.Type?.DuckName;
        var isAssignable = isStoredAlike || IsImplicit(type, value.Type ?? type);
        var converts = type == PgType.Text || isAssignable;
        value = converts ? Convert(value, type) : Implicit(value, type);
        return type == PgType.Numeric && value.Scale > column.Scale ? Numerics.Round("round", value, column.Scale) : value;
    }

    /// <summary>Converts values to their common type, as for CASE and UNION.</summary>
    public static List<Term> Unify(IReadOnlyList<Term> values)
    {
        values = CopiedTypes.Align(values);
        var type = values.Select(value => value.Type).OfType<PgType>().DefaultIfEmpty(PgType.Text)
            .Aggregate((common, next) => IsImplicit(common, next) ? next : common);
        var converted = values.Select(value => Implicit(value, type)).ToList();
        var scale = converted.Max(value => value.Scale);
        var isPadded = converted.Exists(value => value.IsPadded || (value.Scale != scale && !value.IsNull));
        var keepsSpelling = isPadded && type == PgType.Numeric;
        return (type.Element ?? type) != PgType.Numeric ? converted : converted.ConvertAll(value =>
            Native(value with { Scale = scale }, type) with
            {
                Scale = scale,
                IsPadded = isPadded,
                Spelling = keepsSpelling ? value.Spelling ?? Numerics.TextOf(value) : null,
            });
    }

    /// <summary>Converts the operands of a comparison. Integers stay as they are, so that a filter can skip files.</summary>
    public static List<Term> Comparable(IReadOnlyList<Term> values, string symbol = "=")
    {
        if (values.All(value => IsInteger(value.Type)))
            return [.. values];

        var types = values.Select(value => value.Type?.Name).OfType<string>().Distinct().ToList();
        if (types.Contains("json"))
            throw Translator.Refusal("a comparison of json. Cast it to jsonb");

        var isOrder = symbol is "<" or "<=" or ">" or ">=";
        var mixesReal = types.Count > 1 && types.Contains("float4");
        if (!mixesReal)
            return Unify(values).ConvertAll(one => isOrder ? Keys.Sorted(one) : Keys.Equal(one));

        return values.Count == 2
            ? [.. values.Select(value => Implicit(value, PgType.Float8))]
            : throw Translator.Refusal("a list that mixes real with other types");
    }

    public static Term ArrayOf(IReadOnlyList<Term> items, PgType? element)
    {
        var all = Unify([.. items, element is null ? Term.Untyped(null) : Convert(Term.Untyped(null), element)]);
        return all[0].Type!.Element is null && all[0].Type!.DuckName != "JSON"
            ? all[0].Like($"CAST([{Term.List(all.SkipLast(1))}] AS {all[0].DuckType}[])") with
            {
                Type = all[0].Type!.ToArray(),
                Items = items,
            }
            : throw Translator.Refusal("an array of arrays or of JSON");
    }

    /// <summary>Applies an explicit cast.</summary>
    public static Term Convert(Term value, PgType type)
    {
        value.OnTyped?.Invoke(type);
        return (value.TypeName, type.Name) switch
        {
            _ when value.Type == type => value,
            ("unknown", _) => Constant(value.Text, type),
            _ when CopiedTypes.Convert(value, type) is { } converted => converted,
            ("text", _) or ("int2" or "int4" or "int8", "text" or "int4" or "int8" or "numeric") when value.IsConstant =>
                Constant(value.Text, type),
            _ when value.Items is { } items && type.Element is { } element =>
                ArrayOf([.. items.Select(one => Convert(one, element))], element),
            (['_', ..], ['_', ..]) when Convert(value.Like("item") with { Type = value.Type!.Element }, type.Element!) is var item =>
                item.Like($"list_transform({value.Sql}, lambda item: {item.Sql})") with { Type = type },
            ("text", _) when type.Source is { IsCaseless: true } => new(value.Sql, type),
            ("text", _) when FormOf(type) is var (pattern, example) => Parse(value, type, pattern, example),
            ("timestamptz", "text") when !LocalTimes.IsUtc => LocalTimes.TextOf(value),
            ("timestamptz", "date" or "timestamp") => Native(value.Like(LocalTimes.ClockAt(value.Sql)), type),
            ("date" or "timestamp", "timestamptz") => Native(value.Like(LocalTimes.InstantOf(value.Sql)), type),
            ("float4" or "float8", "numeric") => Numerics.OfText(Numerics.Compute("round " + value.TypeName, Numerics.TextOf(value))),
            ("float4" or "float8" or "numeric", "text") =>
                new(Numerics.Compute(value.TypeName, value.Spelling ?? Numerics.TextOf(value)), type),

            // DuckDB's direct conversion can be off in the last bit.
            ("numeric", "float4" or "float8") when $"ltrim({Numerics.TextOf(value with { IsPadded = false })}, '~')" is var digits =>
                new($"CAST({(value.Exact is null ? digits : Numerics.Compute("numeric", digits))} AS {type.DuckName})", type),
            ("timestamptz", "time") => Native(Convert(value, PgType.Named("timestamp")!), type),
            ("numeric", _) when IsInteger(type) => Native(Numerics.Round("round", value, 0), type),

            // DuckDB checks the range before it rounds.
            ("float4" or "float8", "int2" or "int4") => Native(Native(value, PgType.Int8), type),
            ("text" or "json" or "jsonb", "json" or "jsonb") => Native(value, type),
            ("json" or "jsonb", "text") => Native(Native(value, PgType.Json), type),
            ("int2" or "int4" or "int8" or "bool" or "date" or "time" or "timestamp" or "timestamptz" or "uuid", "text")
                or ("bool", "int4") or ("int4", "bool") or ("timestamp", "time") => Native(value, type),
            _ when IsImplicit(value.Type, type) || IsImplicit(type, value.Type!) => Native(value, type),
            _ => throw Translator.Refusal($"a cast from {value.Type!.SqlName} to {type.SqlName}"),
        };
    }

    private static bool IsFittingCopiedArray(Term value, PgType type) =>
        value.Type?.Source?.Element is not null && type.Element is not null && IsImplicit(ArrayTexts.Open(value).Type, type);

    private static Term Native(Term value, PgType type) => new($"CAST({value.Sql} AS {(value with { Type = type }).DuckType})", type);

    private static Term Parse(Term text, PgType type, string pattern, string example)
    {
        var used = UsesWholeText(type) ? $"trim({text.Sql})" : $"regexp_extract({text.Sql}, '^ *{pattern} *$', 1)";
        var value = Read(
            $"CASE WHEN regexp_full_match({text.Repeated()}, ' *{pattern} *') THEN {used} "
                + $"WHEN {text.Sql} IS NOT NULL THEN error('Conversion Error: \"' || {text.Sql} || '\" {Misspelled(type, example)}') END",
            type);
        return type.Name != "timestamptz" || LocalTimes.IsUtc ? value : value.Like(
            $"CASE WHEN regexp_matches({text.Sql}, '{LocalTimes.WithOffset}') THEN {value.Sql} ELSE {LocalTimes.InstantOf(value.Sql)} END");
    }

    private static Term Constant(string? text, PgType type)
    {
        if (text is not null && type.Element is { } element)
            return ArrayOf(TextFormat.ReadArray(text).ConvertAll(item => Constant(item, element)), element);

        if (text is not null && type.DuckName == "JSON")
            CheckJson(text);

        var value = Term.Untyped(text);
        if (type.Source is not null)
            return CopiedTypes.Constant(value, type);

        if (text is null || FormOf(type) is not var (pattern, example))
            return value with { Type = type, Sql = text is not null && type == PgType.Text ? value.Sql : Native(value, type).Sql };

        var isLocal = type.Name == "timestamptz" && !Regex.IsMatch(text, LocalTimes.WithOffset);
        text = type.Name == "interval" ? text.Replace(" +", " ", StringComparison.Ordinal) : text;
        var form = Forms.GetOrAdd(type.Name, _ => new($@"^ *{pattern} *\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant));
        if (!form.IsMatch(text))
            throw new PgException(SqlState.InvalidText, $"\"{text}\" {Misspelled(type, example)}");

        text = UsesWholeText(type) ? text.Trim(' ') : form.Match(text).Groups[1].Value;

        // This checks the range.
        _ = IsImplicit(type, PgType.Float8) ? Parameter.Of(0, type, text) : null;
        text = IsInteger(type) ? $"{long.Parse(text, CultureInfo.InvariantCulture)}" : text;
        var literal = SqlText.Quoted(text);
        value = type == PgType.Numeric ? Numerics.Of(literal, Parameter.DigitsOf([text]).Scale) : Read(literal, type);
        value = isLocal ? value.Like(LocalTimes.InstantOf(value.Sql)) : value;
        var fits = type.Name switch
        {
            "int2" => short.TryParse(text, CultureInfo.InvariantCulture, out _),
            "int4" => int.TryParse(text, CultureInfo.InvariantCulture, out _),
            _ => true,
        };
        return fits
            ? value with { IsConstant = true, Text = text }
            : throw new PgException(SqlState.OutOfRange, $"{text} is outside the range of {type.SqlName}.");
    }

    /// <summary>DuckDB would also accept NaN, and a comma after the last item.</summary>
    private static void CheckJson(string text)
    {
        try
        {
            JsonDocument.Parse(text, new JsonDocumentOptions { MaxDepth = int.MaxValue }).Dispose();
        }
        catch (JsonException e)
        {
            throw new PgException(SqlState.InvalidText, $"A value cannot be read as JSON. {e.Message}");
        }
    }

    private static Term Read(string text, PgType type) => type.Name switch
    {
        "numeric" => Numerics.OfText(text),

        // Before an offset, DuckDB needs seconds and no space. Other constants stay plain, so that a filter can skip files.
        "timestamptz" when text[0] != '\'' || Regex.IsMatch(text, $"{Minutes}| [-+]") => new(
            $@"CAST(regexp_replace(regexp_replace({text}, ' ([-+])', '\1'), '{Minutes}', '\1:00\2') AS {type.DuckName})", type),
        "bytea" => new($"from_hex({text})", type),
        _ => new($"CAST({text} AS {type.DuckName})", type),
    };

    private static string Misspelled(PgType type, string example) => $"cannot be read as {type.SqlName}. Write it as in {example}.";

    /// <summary>Whether the first group of a type's pattern is all of it. Finding a group is much slower than matching.</summary>
    private static bool UsesWholeText(PgType type) => type.Name is not ("date" or "time" or "timestamp" or "timestamptz" or "bytea");

    /// <summary>The spellings that DuckDB reads as PostgreSQL does. DuckDB gets only the pattern's first group.</summary>
    private static (string Pattern, string Example)? FormOf(PgType type) => type.Name switch
    {
        "int2" or "int4" or "int8" => ("([-+]?[0-9]+)", "-12"),
        "numeric" => ($"({Number})", "-12.5"),
        "float4" or "float8" => ($"({Number}|(?i:nan|-?inf|-?infinity))", "-12.5e3"),
        "bool" => ("((?i:t|true|f|false|y|yes|n|no|0|1))", "true"),
        "date" => ($"({Day}|-?infinity)(?:[ T]{Time})?{Offset}?", "2026-01-31"),
        "time" => ($"({Time}){Offset}?", "22:30:00"),
        "timestamp" => ($"({Day}(?:[ T]{Time})?|-?infinity){Offset}?", "2026-01-31 22:30:00"),
        "timestamptz" => ($@"({Day}(?:[ T]{Time}{Offset}??)?|-?infinity)(?:Z|\+00)?", "2026-01-31 22:30:00+01"),
        "interval" => ($"((?:{Span} +)*(?:{Span}|-?[0-9]*{Time}))", "1 month 2 days 03:00:00"),
        "uuid" => ("([0-9a-fA-F]{8}(?:-?[0-9a-fA-F]{4}){6})", "f0e1d2c3-b4a5-9687-7869-5a4b3c2d1e0f"),
        "bytea" => (@"\\x((?:[0-9a-fA-F]{2})*)", @"\x00ff"),
        _ => null,
    };
}
