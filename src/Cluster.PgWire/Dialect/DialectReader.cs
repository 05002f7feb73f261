using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>Reads the tokens of a statement, with whole numbers and operators as PostgreSQL forms them.</summary>
internal sealed partial class DialectReader
{
    private static readonly HashSet<string> Reserved = [.. """
        all and any array as asc between case cast collate cross default desc distinct else end except false fetch for from full group
        having ilike in inner intersect into is isnull join lateral left like limit natural not notnull null offset on only or order
        outer returning right select set similar some table tablesample then true union user using values when where window with
        """.Split([' ', '\r', '\n'])];

    private readonly string _text;
    private readonly List<Token> _tokens = [];

    public DialectReader(string text)
    {
        _text = text;
        foreach (var token in Token.Of(text))
        {
            // Only a word can begin within a number or an operator and end after it.
            if (_tokens is [.., var last] && token.Start < last.End)
                _tokens[^1] = token.End <= last.End ? last : last with { Text = text[last.Start..token.End] };
            else
                _tokens.Add(NumberOrOperator().Match(text, token.Start) is { Success: true } whole ? new(whole.Value, token.Start) : token);
        }
    }

    public int Position { get; set; }

    public string Next => Peek(0);

    /// <summary>The index of the next token in the text.</summary>
    public int Index => Position < _tokens.Count ? _tokens[Position].Start : _text.Length;

    public bool SeesName => IsName(Next) && !Reserved.Contains(Next);

    public bool SeesNumber => Next is [>= '0' and <= '9', ..] or ['.', _, ..];

    public static bool IsString(string token) => token is ['\'', .., '\''] or ['e' or 'E', '\'', .., '\''] or ['$', _, _, .., '$'];

    public string Peek(int ahead) => _tokens.At(Position + ahead);

    public string Read() => Next is "" ? throw Unexpected() : _tokens[Position++].Text;

    public bool Take(params string[] words)
    {
        var found = words.Index().All(word => Peek(word.Index) == word.Item);
        Position += found ? words.Length : 0;
        return found;
    }

    /// <summary>Reads one of some words, or returns null.</summary>
    public string? TakeAny(params string[] words) => words.Contains(Next) ? Read() : null;

    public void Expect(params string[] words)
    {
        if (!Take(words))
            throw Unexpected();
    }

    public string Name() => IsName(Next) ? _tokens[Position++].Value : throw Unexpected();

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
        ['\'', ..] => _tokens[Position - 1].Value,
        ['$', ..] text when text.IndexOf('$', 1) + 1 is var tag && 2 * tag <= text.Length => text[tag..^tag],
        ['$', ..] => throw Unexpected(),
        var text => Escape().Replace(text[2..^1], escape => escape.Value[1] switch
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
        bool SeesKeyword() => words.Contains(Next) && Peek(-1) is not ("distinct" or "as" or ".");
        for (var depth = 0; Next is not ""; Position++)
        {
            if (depth == 0 && (Next == ")" || SeesKeyword()))
                break;

            depth += Next == "(" ? 1 : Next == ")" ? -1 : 0;
        }

        return _text[start..Index];
    }

    public PgException Unexpected() => new(
        SqlState.SyntaxError,
        Next is "" ? "The statement ends too early." : $"The syntax at {Next} is wrong or not supported. {Translator.Advice}");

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
