using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>Reads the tokens of a statement, with whole numbers and operators as PostgreSQL forms them.</summary>
internal sealed partial class DialectReader(string text) : SqlCursor(TokensOf(text))
{
    private static readonly HashSet<string> Reserved = [.. """
        all and any array as asc between case cast collate cross default desc distinct else end except false fetch for from full group
        having ilike in inner intersect into is isnull join lateral left like limit natural not notnull null offset on only or order
        outer returning right select set similar some table tablesample then true union user using values when where window with
        """.Split([' ', '\r', '\n'])];

    public string Next => Peek(0);

    /// <summary>The index of the next token in the text.</summary>
    public int Index => IsAtEnd ? text.Length : TokenAt(0).Start;

    public bool SeesName => IsName(Next) && !Reserved.Contains(Next);

    public bool SeesNumber => Next is [>= '0' and <= '9', ..] or ['.', _, ..];

    public static bool IsString(string token) => token is ['\'', .., '\''] or ['e' or 'E', '\'', .., '\''] or ['$', _, _, .., '$'];

    public string Peek(int ahead) => TokenAt(ahead).Text;

    public string Read() => IsAtEnd ? throw Unexpected() : ReadToken().Text;

    /// <summary>Reads one of some words, or returns null.</summary>
    public string? TakeAny(params ReadOnlySpan<string> words) => words.Contains(Next) ? Read() : null;

    public string Name() => IsName(Next) ? ReadToken().Value : throw Unexpected();

    public string TableName()
    {
        var name = Name();
        if (name == Translator.Database && Peek(1) is "public" or "\"public\"" && Take("."))
            name = Name();

        return name == "public" && Take(".") ? Name() : name;
    }

    public int Integer() => int.TryParse(Next, out var number) && Take(Next) ? number : throw Unexpected();

    public string String() => (IsString(Next) ? Read() : throw Unexpected()) switch
    {
        ['\'', ..] => TokenAt(-1).Value,
        ['$', ..] tagged when tagged.IndexOf('$', 1) + 1 is var tag && 2 * tag <= tagged.Length => tagged[tag..^tag],
        ['$', ..] => throw Unexpected(),
        var escaped => Escape().Replace(escaped[2..^1], escape => escape.Value[1] switch
        {
            var letter when "bfnrt".Contains(letter) => $"{"\b\f\n\r\t"["bfnrt".IndexOf(letter)]}",
            'x' or 'u' or 'U' or (>= '0' and <= '7') => throw Translator.Refusal("a character code in a string"),
            var other => $"{other}",
        }),
    };

    public List<T> List<T>(Func<T> read)
    {
        List<T> items = [read()];
        while (Take(","))
            items.Add(read());

        return items;
    }

    public T InParentheses<T>(Func<T> read)
    {
        Expect("(");
        var inner = read();
        Expect(")");
        return inner;
    }

    /// <summary>Reads a list of names in parentheses, if there is one.</summary>
    public List<string> Names() => Next == "(" && Peek(2) is "," or ")" ? InParentheses(() => List(Name)) : [];

    /// <summary>Skips to one of some words outside parentheses, or to the end of the enclosing ones. Returns the skipped text.</summary>
    public string SkipTo(params string[] words)
    {
        var start = Index;
        SkipUntil(() => words.Contains(Next) && Peek(-1) is not ("distinct" or "as" or "."));
        return text[start..Index];
    }

    public PgException Unexpected() => new(
        SqlState.SyntaxError,
        Next is "" ? "The statement ends too early." : $"The syntax at {Next} is wrong or not supported. {Translator.Advice}");

    protected override Exception Mismatch(string expected) => Unexpected();

    private static List<SqlToken> TokensOf(string text)
    {
        var tokens = new List<SqlToken>();
        foreach (var token in Tokens.Of(text))
        {
            // Only a word can begin within a number or an operator and end after it.
            if (tokens is [.., var last] && token.Start < last.End)
                tokens[^1] = token.End <= last.End ? last : last with { Text = text[last.Start..token.End] };
            else if (!MayContinue(token))
                tokens.Add(token);
            else
                tokens.Add(NumberOrOperator().Match(text, token.Start) is { Success: true } all ? token with { Text = all.Value } : token);
        }

        return tokens;
    }

    private static bool MayContinue(SqlToken token) =>
        token.Kind == SqlTokenKind.Symbol ? token.Text is not ("(" or ")" or ",") : char.IsAsciiDigit(token.Text[0]);

    private static bool IsName(string token) => token switch
    {
        ['"', _, .., '"'] => true,
        [var first, ..] => (char.IsLetter(first) || first == '_') && !token.Contains('\'', StringComparison.Ordinal),
        _ => false,
    };

    /// <summary>An operator ends with a sign only if it has a character that standard SQL lacks.</summary>
    [GeneratedRegex(@"\G(([0-9]+\.?[0-9]*|\.[0-9]+)([eE][-+]?[0-9]+)?|(?=[-+*/<>=]{0,8}[~!@#%^&|`?])((?!--|/\*)[-+*/<>=~!@#%^&|`?])+"
        + @"|((?!--|/\*)[-+*/<>=]){1,8}(?<![-+]))")]
    private static partial Regex NumberOrOperator();

    [GeneratedRegex(@"\\.|''", RegexOptions.Singleline)]
    private static partial Regex Escape();
}
