using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>The functions of text that take a regular expression or a format.</summary>
internal static partial class Texts
{
    public static Term Matches(Term text, Pattern pattern) => Term.Condition($"regexp_matches({pattern.Subject(text)}, {pattern.Sql})");

    /// <summary>Returns the expression for a function whose second argument is a regular expression.</summary>
    public static string Search(string name, List<Term> values)
    {
        var flags = values.ElementAtOrDefault(name == "regexp_replace" ? 3 : 2)?.Text ?? "";
        var pattern = new Pattern(values[1].Constant("regular expression"), flags.Contains('i'));
        if (name == "regexp_like")
            return Matches(values[0], pattern).Sql;

        var (match, arguments) = (new PatternMatch(pattern), $"{pattern.Subject(values[0])}, {pattern.Sql}");
        return name switch
        {
            "regexp_replace" => Replace(Replacement(values[2].Constant("replacement"), match.Groups.Count), flags.Contains('g')),
            "regexp_split_to_array" => $"string_split({Replace("chr(0)", isGlobal: true)}, chr(0))",
            "regexp_count" => $"len(string_split({Replace("chr(0)", isGlobal: true)}, chr(0))) - 1",
            "regexp_match" => IfFound($"[{string.Join(", ", match.Groups.Select((_, i) => i + 1).DefaultIfEmpty().Select(Group))}]"),
            _ => IfFound(Group(name == "substring" ? Math.Min(1, match.Groups.Count) : 0)),
        };

        // Only PostgreSQL finds an empty match directly after another match.
        string Replace(string replacement, bool isGlobal) => isGlobal && match.CanBeEmpty && replacement != "''"
            ? throw Translator.Refusal("a search for all matches of a regular expression that can match nothing. Use + for *")
            : $"regexp_replace({arguments}, {replacement}{(isGlobal ? ", 'g'" : "")})";

        string IfFound(string result) => $"CASE WHEN {Matches(values[0], pattern).Repeated()} THEN {result} END";

        // DuckDB gives an empty text for a group that took no part in the match.
        string Group(int number) => match.Groups.ElementAtOrDefault(number - 1) switch
        {
            (true, true) => throw Translator.Refusal("an optional group that can also be empty. Use + for * in it"),
            (true, _) => $"nullif(regexp_extract({arguments}, {number}), '')",
            _ => $"regexp_extract({arguments}, {number})",
        };
    }

    public static string Capitalize(Term text)
    {
        var runs = $"regexp_extract_all({Pattern.WithPlainLetters(text)}, '[{Pattern.Alphanumerics}]+|[^{Pattern.Alphanumerics}]+')";
        var first = Functions.Call("upper", [text.Like("left(word, 1)")]).Sql;
        return $"array_to_string(list_transform({runs}, lambda word: {first} || lower(substr(word, 2))), '')";
    }

    public static Term Format(Term format, List<Term> values)
    {
        if (format.IsNull)
            return format;

        var rest = new Queue<Term>(values);
        return Functions.Call("concat", [.. Specifier().Split(format.Constant("format")).Select(piece => piece switch
        {
            "%%" => Term.Untyped("%"),
            "%s" => rest.TryDequeue(out var value) ? value : throw new PgException(SqlState.InvalidArgument, "format lacks an argument."),
            ['%', ..] => throw Translator.Refusal($"{piece} in format. Only %s and %% work"),
            _ => Term.Untyped(piece),
        })]);
    }

    /// <summary>Returns the expression for <c>to_char</c> of a number. The query worker places the rounded digits.</summary>
    public static string PrintNumber(Term number, string format)
    {
        if (NumberFormat().Match(format) is not { Success: true, Groups: var parts })
            throw Translator.Refusal($"the format {format} for a number. Use FM, a leading S, 9, 0, commas and a point, as in FM$9,990.00");

        var picture = (parts["compact"].Value + parts["picture"].Value).ToUpperInvariant().Replace('G', ',').Replace('D', '.');
        var places = parts["fraction"].Length;
        var digits = number.TypeName is not ("float4" or "float8")
            ? Numerics.TextOf(Numerics.Round("round", Casts.Convert(number, PgType.Numeric), places))

            // PostgreSQL leaves out the decimal places that exceed the type's precision.
            : $"CASE WHEN NOT isfinite({number.Repeated()}) OR ({places > 0} AND length(printf('%.0f', abs({number.Sql}))) + {places} > "
                + $"{(number.TypeName == "float4" ? 6 : 15)}) THEN error('to_char is not supported for ' || {number.Sql} || ' in this "
                + $"format. Cast it to numeric.') ELSE printf('%.{places}f', {number.Sql}) END";
        return $"{Plain("before")} || {Numerics.Compute("to_char", digits, SqlText.Quoted(picture))} || {Plain("after")}";

        string Plain(string part) => SqlText.Quoted(parts[part].Value.Replace("\"", "", StringComparison.Ordinal));
    }

    /// <summary>A backslash is itself unless a digit, an ampersand or a backslash follows. A group that does not exist is empty.</summary>
    private static string Replacement(string text, int groups) => SqlText.Quoted(Reference().Replace(text, found => found.Value switch
    {
        @"\&" => @"\0",
        [_, >= '1' and <= '9' and var digit] => digit - '0' <= groups ? found.Value : "",
        _ => @"\\",
    }));

    [GeneratedRegex(@"\\[1-9&\\]?")]
    private static partial Regex Reference();

    [GeneratedRegex("(%.?)")]
    private static partial Regex Specifier();

    [GeneratedRegex("""^(?<compact>FM|fm)?(?<before>([ $%(€£¥]|"[^"\\]*")*)(?<picture>[Ss]?[90]+([,Gg][90]+)*"""
        + """([.Dd](?<fraction>[90]+))?)(?<after>([ $%)€£¥]|"[^"\\]*")*)\z""")]
    private static partial Regex NumberFormat();
}
