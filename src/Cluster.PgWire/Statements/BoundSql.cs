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
        var tokens = Token.Of(text).ToList();
        for (var at = 0; at < tokens.Count; at++)
        {
            var cast = tokens.At(at + 1) == "::" && tokens.At(at + 3) != "(" ? tokens.At(at + 2) : null;
            if (tokens[at].IsParameter)
            {
                var index = Statement.IndexOf(tokens[at], parameters.Count);
                var (sql, value) = (tokens.At(at - 3), tokens.At(at - 2), tokens.At(at - 1), parameters[index]) switch
                {
                    // AT takes no expression, and psycopg gives an empty list no type.
                    ("version", "=", ">", var given) when given.Sql.Split('\'') is [_, var number, _] && number.All(char.IsAsciiDigit) =>
                        new Parameter(number),
                    (_, "any" or "all", "(", { Value: List<string> { Count: 0 } }) => new Parameter("[]"),
                    _ => parameters[index],
                };
                if (value is not null)
                {
                    Values[Parameter.NameOf(index)] = value;
                }

                // Drivers add ::numeric, which in DuckDB would round the value to three places.
                var dropsCast = cast is "numeric" or "decimal" && sql.Contains(" AS DECIMAL(", StringComparison.Ordinal);
                Replace(at, !dropsCast ? at : (tokens.At(at + 3), tokens.At(at + 4)) is ("[", "]") ? at + 4 : at + 2, sql);
            }
            else if (tokens[at].Text is "public" or "\"public\"" && (tokens.At(at + 1), tokens.At(at + 3)) is (".", ".")
                && tokens.At(at - 1) is not ("." or "from" or "join"))
            {
                // Silos know the schema before a table, but not before a column, as in public.sales.city.
                Replace(at, at + 1, "");
            }
            else if (cast == "bytea" && HexBytes().Match(tokens[at].Text) is { Success: true } bytes)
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

    /// <summary>Converts an index in <see cref="Text"/> to one in the original text.</summary>
    public int OriginalIndex(int index)
    {
        var last = Math.Max(0, _places.FindLastIndex(place => place.Bound <= index));
        var limit = last + 1 < _places.Count ? _places[last + 1].Original - 1 : int.MaxValue;
        return Math.Clamp(_places[last].Original + index - _places[last].Bound, 0, limit);
    }

    [GeneratedRegex(@"^(?:[eE]'\\|')\\x((?:[0-9a-fA-F]{2})*)'\z")]
    private static partial Regex HexBytes();
}
