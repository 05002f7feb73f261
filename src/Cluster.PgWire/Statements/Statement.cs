using System.Globalization;

namespace Cluster.PgWire;

/// <summary>One statement of a client's SQL text.</summary>
/// <param name="source">The whole text. Error positions refer to it.</param>
/// <param name="start">Where the statement starts.</param>
/// <param name="end">Where it ends, before its semicolon.</param>
internal sealed class Statement(string source, int start, int end)
{
    public string Text { get; } = source[start..end];

    /// <summary>The first token; empty for an empty statement.</summary>
    public string Keyword => field ??= Tokens.Of(Text).FirstOrDefault().Text ?? "";

    /// <summary>The types of the parameters; null where the context decides.</summary>
    public List<PgType?> Types { get; } = [];

    /// <summary>Whether the client has received the types of the parameters. It then sends an untyped one as text.</summary>
    public bool HasReportedTypes { get; set; }

    /// <summary>The columns last described to the client, which uses them to decode rows until its next Describe.</summary>
    public IReadOnlyList<PgColumn>? Described { get; set; }

    /// <summary>Roughly the memory that the statement holds.</summary>
    public long Bytes => (4L * source.Length) + (8L * Types.Count);

    /// <summary>Splits SQL text at its semicolons. Returns one empty statement if the text has none.</summary>
    public static IEnumerable<Statement> Split(string source) => NonEmpty(source).DefaultIfEmpty(new Statement("", 0, 0));

    /// <summary>Returns the zero-based position of a parameter such as <c>$1</c>.</summary>
    public static int IndexOf(SqlToken parameter, int count) =>
        int.TryParse(parameter.Text.AsSpan(1), CultureInfo.InvariantCulture, out var number) && number > 0 && number <= count
            ? number - 1
            : throw new PgException(SqlState.UnknownParameter, $"There is no value for the parameter {parameter.Text}.");

    /// <summary>Sets the types that the client declared, and on request infers others from a cast, <c>ANY</c> or a product.</summary>
    public void Declare(IEnumerable<int> oids, bool infers = true)
    {
        Types.AddRange(oids.Select(PgType.OfParameter));
        var tokens = Tokens.Of(Text).ToList();
        var inferred = Enumerable.Range(0, tokens.Count).Where(at => tokens[at].IsParameter)
            .ToLookup(at => IndexOf(tokens[at], ushort.MaxValue), at => infers ? Infer(tokens, at) : null);
        foreach (var uses in inferred)
        {
            Types.AddRange(new PgType?[Math.Max(0, uses.Key + 1 - Types.Count)]);
            Types[uses.Key] ??= uses.OfType<PgType>().Distinct().ToList() is [var only] ? only : null;
        }
    }

    /// <summary>Returns a query that this statement contains or stands for, with the same parameters.</summary>
    public Statement Part(string query)
    {
        var at = source.IndexOf(query, start, StringComparison.Ordinal);
        var part = at < 0 ? new Statement(query, 0, query.Length) : new(source, at, at + query.Length);
        part.Types.AddRange(Types);
        return part.Keyword is "" ? throw new PgException(SqlState.SyntaxError, "The statement needs a query.") : part;
    }

    /// <summary>Converts an index in <see cref="Text"/> to the number of code points before it in the client's text.</summary>
    public int PositionOf(int index) => source.Take(start + index).Count(letter => !char.IsLowSurrogate(letter));

    private static PgType? Infer(List<SqlToken> tokens, int at)
    {
        var isCast = (tokens.At(at - 2), tokens.At(at - 1), tokens.At(at + 1)) is (_, _, "::") or ("cast", "(", "as");
        if (isCast && tokens.At(at + 3) is not ("(" or "with" or "without" or "precision"))
        {
            var type = PgType.Named(tokens.At(at + 2));
            return tokens.At(at + 3) == "[" ? type?.ToArray() : type;
        }

        return (tokens.At(at - 2), tokens.At(at - 1), tokens.At(at + 1)) switch
        {
            ("any" or "all", "(", ")") => PgType.Text.ToArray(),
            (_, "*" or "/", not "::") or (_, _, "*" or "/") => PgType.Numeric,
            _ => null,
        };
    }

    private static IEnumerable<Statement> NonEmpty(string source)
    {
        var (start, end) = (-1, 0);
        foreach (var token in Tokens.Of(source).Append(new SqlToken(SqlTokenKind.Symbol, ";", source.Length)))
        {
            if (token.Text != ";")
            {
                (start, end) = (start < 0 ? token.Start : start, token.End);
            }
            else if (start >= 0)
            {
                yield return new Statement(source, start, end);
                start = -1;
            }
        }
    }
}
