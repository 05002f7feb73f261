using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>
/// Infers the type of an untyped parameter from its context, for values that DuckDB could misread as a quoted literal. ODBC sends numbers
/// untyped, JDBC dates and times, and psycopg strings.
/// </summary>
internal static partial class UntypedParameters
{
    private const int MaxProbes = 64;

    /// <summary>Returns the parameters, each converted to the form that its context requires.</summary>
    /// <param name="statement">The statement.</param>
    /// <param name="values">Its parameters.</param>
    /// <param name="writes">Whether the statement writes, so that it cannot be described.</param>
    /// <param name="describe">Returns the columns of a query.</param>
    public static async Task<List<Parameter>> ResolveAsync(
        Statement statement, List<Parameter> values, bool writes, Func<Statement, List<Parameter>, Task<IReadOnlyList<PgColumn>>> describe)
    {
        var tokens = values.Exists(IsDoubtful) ? Tokens.Of(statement.Text).ToList() : [];
        var uses = Uses(tokens).GroupBy(use => Statement.IndexOf(tokens[use.At], values.Count))
            .Where(parameter => IsDoubtful(values[parameter.Key])).ToList();
        var insertsValues = statement.Keyword == "insert" && !tokens.Exists(token => token.Text is "select" or "from");
        var resolved = values.ToList();
        IReadOnlyList<PgColumn>? asGiven = null;
        foreach (var parameter in uses)
        {
            var (index, text) = (parameter.Key, values[parameter.Key].Text!);
            if (MisreadTime().IsMatch(text))
                throw Unclear(index, text);

            // A whole value of INSERT ... VALUES takes the type of its column. A TIMESTAMP would apply JDBC's offset.
            var time = TimeWithOffset().Match(text);
            if (insertsValues && parameter.All(use =>
                (tokens.At(use.Open - 1), tokens.At(use.At - 1), tokens.At(use.At + 1)) is ("values" or ",", "(" or ",", ")" or ",")))
            {
                if (time.Groups["time"].Success && await FillsLocalTimeAsync(statement, tokens, parameter.First(), describe))
                    resolved[index] = Parameter.Of(index, null, text[..time.Groups["offset"].Index]);

                continue;
            }

            if (writes || uses.Count > MaxProbes || WithStrictComparisons(statement.Text, tokens, parameter) is not { } strict)
            {
                // DuckDB reads a date with an offset correctly, or not at all.
                resolved[index] = time.Success && !time.Groups["time"].Success ? values[index] : throw Unclear(index, text);
                continue;
            }

            Task<Probe> ProbeAsync(Parameter value) =>
                Probe.OfAsync(describe(new Statement(strict, 0, strict.Length), [.. values[..index], value, .. values[(index + 1)..]]));

            resolved[index] = time.Success
                ? Parameter.Of(index, null, await ResolveTimeAsync(time, ProbeAsync))
                : await ResolveFractionAsync(index, text, parameter.Count(), asGiven ??= await describe(statement, values), ProbeAsync);
        }

        return resolved;
    }

    private static bool IsDoubtful(Parameter value) => value is { Type: null, Text: { } text }
        && (Fraction().IsMatch(text) || TimeWithOffset().IsMatch(text) || MisreadTime().IsMatch(text));

    /// <summary>Whether a value of <c>INSERT ... VALUES</c> is for a column of the type TIMESTAMP.</summary>
    private static async Task<bool> FillsLocalTimeAsync(
        Statement insert, List<SqlToken> tokens, (int At, int Open) use,
        Func<Statement, List<Parameter>, Task<IReadOnlyList<PgColumn>>> describe)
    {
        var head = insert.Text[tokens[2].Start..tokens.Find(token => token.Text == "values").Start].Split('(', ')');
        var query = $"SELECT {head.ElementAtOrDefault(1) ?? "*"} FROM {head[0]}";
        var (depth, position) = (0, 0);
        foreach (var token in tokens[(use.Open + 1)..use.At])
        {
            depth += token.Text switch { "(" or "[" or "{" => 1, ")" or "]" or "}" => -1, _ => 0 };
            position += token.Text == "," && depth == 0 ? 1 : 0;
        }

        return (await describe(new Statement(query, 0, query.Length), [])).ElementAtOrDefault(position)?.Type.Name == "timestamp";
    }

    /// <summary>
    /// JDBC adds its offset to each date and time, and expects types without a zone to ignore it. But DuckDB applies it to TIMESTAMP_NS,
    /// and rejects such a date as a timestamp. The probe compares with a UUID, so that the resulting error names the expected type.
    /// </summary>
    private static async Task<string> ResolveTimeAsync(Match given, Func<Parameter, Task<Probe>> probe)
    {
        var place = await probe(new Parameter("uuid()"));

        // Further lines quote the query, and list other functions.
        place = place with { Error = place.Error.Split('\n')[0] };
        var local = given.Groups["date"].Value + (given.Groups["time"] is { Success: true } time ? time.Value : " 00:00:00");
        return place.Names("TIMESTAMP WITH TIME ZONE") ? local + given.Groups["offset"].Value
            : place.Names("TIMESTAMP") ? local
            : given.Value;
    }

    /// <summary>For integers DuckDB reads <c>id > '1.6'</c> as <c>id > 2</c>, and it finds the string '1.10' equal to 1.1.</summary>
    private static async Task<Parameter> ResolveFractionAsync(
        int index, string text, int uses, IReadOnlyList<PgColumn> asGiven, Func<Parameter, Task<Probe>> probe)
    {
        var number = Parameter.Of(index, TypeOfFraction(text), text);
        var asNumber = await probe(number);
        if (asNumber.Columns is null)
            return asNumber.Names("VARCHAR") ? Parameter.Of(index, null, text) : throw Unclear(index, text);

        // SELECT $1 accepts either type, and returns text in PostgreSQL.
        if (asGiven.Zip(asNumber.Columns).Any(pair => pair.First.Type == PgType.Text && pair.Second.Type != PgType.Text))
            return uses == 1 ? Parameter.Of(index, null, text) : throw Unclear(index, text);

        // A subquery also accepts either type, and its value may then be compared with anything.
        return (await probe(Parameter.Example(PgType.Text))).Columns is null ? number : throw Unclear(index, text);
    }

    /// <summary>A double that was printed with all its digits must stay one: as a decimal, it could differ in the last bit.</summary>
    private static PgType TypeOfFraction(string text)
    {
        var value = double.Parse(text, CultureInfo.InvariantCulture);
        var isDouble = text.AsSpan().ContainsAny('e', 'E') || (text.Count(char.IsAsciiDigit) > 15
            && (text == value.ToString("G17", CultureInfo.InvariantCulture) || text == TextFormat.Of(value)));
        return isDouble ? PgType.Named("float8")! : PgType.Numeric;
    }

    /// <summary>The parameters that are not cast, concatenated or tested for NULL, each with the parenthesis that encloses it.</summary>
    private static IEnumerable<(int At, int Open)> Uses(List<SqlToken> tokens)
    {
        var open = new Stack<int>([-1]);
        foreach (var (at, token) in tokens.Index())
        {
            if (token.Text == "(")
            {
                open.Push(at);
            }
            else if (token.Text == ")" && open.Count > 1)
            {
                open.Pop();
            }
            else if (token.IsParameter && (tokens.At(at - 2), tokens.At(at - 1), tokens.At(at + 1))
                is not ((_, _, "::" or "|") or (_, "|", _) or ("cast", "(", "as"))
                && (tokens.At(at + 1), tokens.At(at + 2), tokens.At(at + 3)) is not (("is", "null", _) or ("is", "not", "null")))
            {
                yield return (at, open.Peek());
            }
        }
    }

    /// <summary>
    /// Replaces the tests for equality around a parameter by "less than", which refuses to compare a string with a number. Returns null
    /// for a test that cannot be replaced.
    /// </summary>
    private static string? WithStrictComparisons(string text, List<SqlToken> tokens, IEnumerable<(int At, int Open)> uses)
    {
        var edits = new SortedDictionary<int, string>();
        foreach (var (at, open) in uses)
        {
            var (before, after, outside) = (tokens.At(at - 1), tokens.At(at + 1), tokens.At(open - 1));
            var isComparedByKeyword = before == "from" || (before, after) is ("when", "then") || after is "in" or "not";
            var isInRow = before is "(" or "," && outside is "=" or "(" or ",";
            if (isComparedByKeyword || outside == "nullif" || isInRow)
                return null;

            if (outside == "in" && before is "(" or ",")
            {
                edits[open - 1] = " < coalesce";
                if (tokens.At(open - 2) == "not")
                    edits[open - 2] = "";
            }

            foreach (var step in (int[])[-1, 1])
            {
                for (var i = at + step; tokens.At(i) is "=" or "<" or ">" or "!"; i += step)
                    edits[i] = i == at + step ? " < " : "";
            }
        }

        var (strict, end) = (new StringBuilder(), 0);
        foreach (var (at, replacement) in edits)
        {
            strict.Append(text.AsSpan(end..tokens[at].Start)).Append(replacement);
            end = tokens[at].End;
        }

        return strict.Append(text.AsSpan(end)).ToString();
    }

    private static PgException Unclear(int index, string text) => new(
        SqlState.UnclearType,
        $"Parameter {index + 1} has no type, and its meaning depends on one. "
        + $"Add {(Fraction().IsMatch(text) ? "::numeric" : "::date, ::time, ::timestamp, ::timestamptz")} or ::text after it.");

    [GeneratedRegex(@"^ *[-+]?([0-9]*\.[0-9]+([eE][-+]?[0-9]{1,3})?|[0-9]+\.?[eE]-[0-9]{1,3}) *\z")]
    private static partial Regex Fraction();

    [GeneratedRegex(@"^(?<date>[0-9]{4}-[0-9-]{5})( |(?<time>[ T][0-9:.]+)(?![-+][0:]+\z))(?<offset>[-+][0-9:]{2,8})\z")]
    private static partial Regex TimeWithOffset();

    /// <summary>DuckDB would ignore the era or PM, and read 01/02/03 as a day of the year 1.</summary>
    [GeneratedRegex(@"^([0-9]{4}-[0-9 :.+-]{5,40} BC[0-9 :+-]*|[0-9]{1,2}:[0-9]{2}:[0-9.]+ ?[AaPp][Mm]"
        + @"|[0-9]{1,2}[/-][0-9]{1,2}[/-][0-9]{2}( [0-9:.]+)?)\z")]
    private static partial Regex MisreadTime();

    /// <summary>The columns of a query with a trial value, or its error.</summary>
    private sealed record Probe(IReadOnlyList<PgColumn>? Columns, string Error)
    {
        public static async Task<Probe> OfAsync(Task<IReadOnlyList<PgColumn>> describing)
        {
            try
            {
                return new(await describing, "");
            }
            catch (PgException e) when (e.State.StartsWith("42", StringComparison.Ordinal))
            {
                return new(null, e.Message);
            }
        }

        public bool Names(string type) => Error.Contains(type, StringComparison.Ordinal);
    }
}
