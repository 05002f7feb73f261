using System.Text;

namespace Cluster.PgWire;

/// <summary>
/// Decides whether a parameter such as 1.6, sent without a type, is a number or a string. ODBC sends numbers that way, and psycopg sends
/// strings. A guess would give wrong rows: for integers DuckDB reads <c>id > '1.6'</c> as <c>id > 2</c>, and it finds '1.10' equal to 1.1.
/// </summary>
internal static class UntypedFractions
{
    private const int MaxProbes = 64;

    /// <summary>Returns the parameters, with a number for each fraction whose place takes one.</summary>
    /// <param name="statement">The statement.</param>
    /// <param name="values">Its parameters.</param>
    /// <param name="describe">Returns the columns of a query; null if the statement cannot be described.</param>
    public static async Task<List<Parameter>> ResolveAsync(
        Statement statement, List<Parameter> values, Func<Statement, List<Parameter>, Task<IReadOnlyList<PgColumn>>>? describe)
    {
        var tokens = values.Exists(value => value.AsNumber is not null) ? Token.Of(statement.Text).ToList() : [];
        var uses = Uses(tokens).GroupBy(use => Statement.IndexOf(tokens[use.At], values.Count))
            .Where(parameter => values[parameter.Key].AsNumber is not null).ToList();

        // A whole value of INSERT ... VALUES takes the type of its column.
        if (uses.Count == 0 || (statement.Keyword == "insert" && uses.SelectMany(use => use).All(use =>
            tokens.At(use.Open - 1) is "values" or "," && tokens.At(use.At - 1) is "(" or "," && tokens.At(use.At + 1) is ")" or ",")))
        {
            return values;
        }

        var asStrings = describe is null || uses.Count > MaxProbes ? throw Unclear(uses[0].Key) : await describe(statement, values);
        var resolved = values.ToList();
        foreach (var parameter in uses)
        {
            var (index, probe) = (parameter.Key, values.ToList());
            var strict = WithStrictComparisons(statement.Text, tokens, parameter) ?? throw Unclear(index);
            probe[index] = values[index].AsNumber!;
            try
            {
                // SELECT $1 takes either, and gives text in PostgreSQL.
                var asNumber = await describe(new Statement(strict, 0, strict.Length), probe);
                var keepsText = asStrings.Zip(asNumber).All(pair => pair.First.Type != PgType.Text || pair.Second.Type == PgType.Text);
                resolved[index] = keepsText ? probe[index] : parameter.Count() == 1 ? values[index] : throw Unclear(index);
            }
            catch (PgException e) when (e.State.StartsWith("42", StringComparison.Ordinal))
            {
                resolved[index] = e.Message.Contains("VARCHAR", StringComparison.Ordinal) ? values[index] : throw Unclear(index);
            }
        }

        return resolved;
    }

    /// <summary>The parameters that are neither cast nor concatenated, each with the parenthesis that encloses it.</summary>
    private static IEnumerable<(int At, int Open)> Uses(List<Token> tokens)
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
                is not ((_, _, "::" or "|") or (_, "|", _) or ("cast", "(", "as")))
            {
                yield return (at, open.Peek());
            }
        }
    }

    /// <summary>
    /// Replaces the tests for equality around a parameter by "less than", which refuses to compare a string with a number. Returns null
    /// for a test that cannot be replaced.
    /// </summary>
    private static string? WithStrictComparisons(string text, List<Token> tokens, IEnumerable<(int At, int Open)> uses)
    {
        var edits = new SortedDictionary<int, string>();
        foreach (var (at, open) in uses)
        {
            var (before, after, outside) = (tokens.At(at - 1), tokens.At(at + 1), tokens.At(open - 1));
            if (before == "from" || (before, after) is ("when", "then") || after is "in" or "not" || outside == "nullif"
                || (before is "(" or "," && outside is "=" or "(" or ","))
            {
                return null;
            }

            if (outside == "in" && before is "(" or ",")
            {
                edits[open - 1] = " < coalesce";
                if (tokens.At(open - 2) == "not")
                {
                    edits[open - 2] = "";
                }
            }

            foreach (var step in (int[])[-1, 1])
            {
                for (var i = at + step; tokens.At(i) is "=" or "<" or ">" or "!"; i += step)
                {
                    edits[i] = i == at + step ? " < " : "";
                }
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

    private static PgException Unclear(int index) => new(
        SqlState.UnclearType, $"Parameter {index + 1} has no type, and may be a number or a string. Add ::numeric or ::text after it.");
}
