using System.Text;
using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>A statement as silos run it, with named parameters in place of numbered ones.</summary>
internal sealed partial class BoundSql
{
    /// <summary>Where the text continues unchanged after each edit, in <see cref="Text"/> and in the original.</summary>
    private readonly List<(int Bound, int Original)> _places = [];

    public BoundSql(string text, IReadOnlyList<Parameter> parameters, string prefix = "", string suffix = "")
    {
        var bound = new StringBuilder(prefix);
        _places.Add((bound.Length, 0));
        var tokens = Tokens.Of(text).ToList();
        for (var at = 0; at < tokens.Count; at++)
        {
            if (tokens[at].IsParameter)
            {
                var index = Statement.IndexOf(tokens[at], parameters.Count);
                var (start, end) = BareNumericCast(tokens, at, parameters[index], out var exact);
                var parameter = exact is null ? parameters[index] : Parameter.Of(index, exact, parameters[index].Text);
                var (sql, value) = (tokens.At(at - 3), tokens.At(at - 2), tokens.At(at - 1), parameter) switch
                {
                    // AT takes no expression, and psycopg gives an empty list no type.
                    ("version", "=", ">", var given) when given.Sql.Split('\'') is [_, var number, _] && number.All(char.IsAsciiDigit) =>
                        new Parameter(number),
                    (_, "any" or "all", "(", { Value: List<string> { Count: 0 } }) => new Parameter("[]"),
                    _ => parameter,
                };
                if (value is not null)
                    Values[Parameter.NameOf(index)] = value;

                Replace(start, end, sql);
            }
            else if (tokens[at] is { IsString: false, Value: Translator.Database }
                && (tokens.At(at + 1), tokens.At(at + 2), tokens.At(at + 3)) is (".", "public" or "\"public\"", "."))
            {
                // Silos know no database before the schema.
                Replace(at, at + 1, "");
            }
            else if (tokens[at].Text is "public" or "\"public\"" && (tokens.At(at + 1), tokens.At(at + 3)) is (".", ".")
                && tokens.At(at - 1) is not ("." or "from" or "join"))
            {
                // Silos know the schema before a table, but not before a column, as in public.sales.city.
                Replace(at, at + 1, "");
            }
            else if ((tokens.At(at - 2), tokens.At(at - 1), tokens[at].Text, tokens.At(at + 1)) is ("any" or "all", "(", "'{}'", ")"))
            {
                // This is how psycopg2 writes an empty list.
                Replace(at, at, "[]");
            }
            else if ((tokens.At(at + 1), tokens.At(at + 2)) is ("::", "bytea")
                && HexBytes().Match(tokens[at].Text) is { Success: true } bytes)
            {
                // This is how psycopg2 writes bytes. DuckDB would take only the first two digits as hexadecimal.
                Replace(at, at, $"from_hex('{bytes.Groups[1].Value}')");
            }
        }

        Text = bound.Append(text.AsSpan(_places[^1].Original)).Append(suffix).ToString();

        void Replace(int first, int last, string replacement)
        {
            bound.Append(text.AsSpan(_places[^1].Original..tokens[first].Start)).Append(replacement);
            _places.Add((bound.Length, tokens[last].End));
        }
    }

    public string Text { get; }

    public Dictionary<string, object?> Values { get; } = [];

    /// <summary>How silos must read the statement's views and tables; null for the latest rows at the current time.</summary>
    public Moment? Moment { get; set; }

    /// <summary>Converts an index in <see cref="Text"/> to one in the original text.</summary>
    public int OriginalIndex(int index)
    {
        var last = Math.Max(0, _places.FindLastIndex(place => place.Bound <= index));
        var limit = last + 1 < _places.Count ? _places[last + 1].Original - 1 : int.MaxValue;
        return Math.Clamp(_places[last].Original + index - _places[last].Bound, 0, limit);
    }

    /// <summary>
    /// Finds a cast of a parameter to numeric without a precision, which in DuckDB would round to three places. Returns the tokens of the
    /// cast and its type, or else the parameter's token and no type.
    /// </summary>
    private static (int First, int Last) BareNumericCast(List<SqlToken> tokens, int at, Parameter parameter, out PgType? type)
    {
        var isArray = (tokens.At(at + 3), tokens.At(at + 4)) is ("[", "]");
        var last = at + (isArray ? 4 : 2);
        var isCall = (tokens.At(at - 2), tokens.At(at - 1), tokens.At(at + 1), tokens.At(last + 1)) is ("cast", "(", "as", ")");
        var isCast = isCall || (tokens.At(at + 1) == "::" && tokens.At(last + 1) is not ("(" or "["));
        var castsToNumeric = isCast && parameter.Text is not null && tokens.At(at + 2) is "numeric" or "decimal";
        type = !castsToNumeric ? null : isArray ? PgType.Numeric.ToArray() : PgType.Numeric;
        return type is null ? (at, at) : isCall ? (at - 2, last + 1) : (at, last);
    }

    [GeneratedRegex(@"^(?:[eE]'\\|')\\x((?:[0-9a-fA-F]{2})*)'\z")]
    private static partial Regex HexBytes();
}
