namespace Cluster.Shared;

internal enum SqlTokenKind
{
    /// <summary>A keyword, a name without quotes, or digits.</summary>
    Word,
    QuotedName,

    /// <summary>A string in any of DuckDB's notations.</summary>
    Literal,
    Parameter,

    /// <summary>Any other single character.</summary>
    Symbol,

    /// <summary>A string, name or comment that the text does not close.</summary>
    Unclosed,
}

/// <summary>A token of SQL, as it is written, with its position in the text.</summary>
internal readonly record struct SqlToken(SqlTokenKind Kind, string Text, int Start)
{
    public int End => Start + Text.Length;

    /// <summary>The text without its quotes.</summary>
    public string Value => Unquoted(Text);

    /// <summary>Removes the single or double quotes around a text, if it has any.</summary>
    public static string Unquoted(string text) => text is [('\'' or '"') and var quote, .. var inner, var last] && last == quote
        ? inner.Replace($"{quote}{quote}", $"{quote}", StringComparison.Ordinal)
        : text;

    /// <summary>Reads the tokens of a text, without white space and comments.</summary>
    public static IEnumerable<SqlToken> Read(string text)
    {
        for (var at = 0; at < text.Length;)
        {
            var (kind, end) = Next(text, at);
            (kind, end) = end < 0 ? (SqlTokenKind.Unclosed, text.Length) : (kind, end);
            if (kind is { } known)
                yield return new SqlToken(known, text[at..end], at);

            at = end;
        }
    }

    /// <summary>The first token of a statement after its WITH clause, if it has one; the default if there is no such token.</summary>
    public static SqlToken Verb(string text)
    {
        var (depth, previous) = (0, default(SqlToken));
        foreach (var token in Read(text))
        {
            var followsDefinition = depth == 0 && previous.Is(")");
            if (previous.Text is null ? !token.Is("WITH") : followsDefinition && !ContinuesWith(token))
                return token;

            depth += token.Is("(") ? 1 : token.Is(")") ? -1 : 0;
            previous = token;
        }

        return default;
    }

    /// <summary>Whether this is the given keyword or symbol.</summary>
    public bool Is(string text) => text.Equals(Text, StringComparison.OrdinalIgnoreCase);

    /// <summary>The kind is null for white space and comments. The end is -1 for an unterminated token.</summary>
    private static (SqlTokenKind? Kind, int End) Next(string text, int at) => text.AsSpan(at) switch
    {
        ['-', '-', ..] => (null, text.IndexOfAny(['\n', '\r'], at) is >= 0 and var end ? end : text.Length),
        ['/', '*', ..] => (null, EndOfComment(text, at)),
        ['"', ..] => (SqlTokenKind.QuotedName, EndOfQuotes(text, at, hasEscapes: false)),
        ['\'', ..] => (SqlTokenKind.Literal, EndOfQuotes(text, at, hasEscapes: false)),
        ['e' or 'E', '\'', ..] => (SqlTokenKind.Literal, EndOfQuotes(text, at + 1, hasEscapes: true)),
        ['$', ..] => Dollar(text, at),
        _ when char.IsWhiteSpace(text[at]) => (null, at + 1),
        _ when IsOfWord(text[at]) => (SqlTokenKind.Word, EndOfWord(text, at, withDollars: true)),
        _ => (SqlTokenKind.Symbol, at + 1),
    };

    /// <summary>A parameter, or a string such as <c>$$it's$$</c> or <c>$tag$...$tag$</c>.</summary>
    private static (SqlTokenKind Kind, int End) Dollar(string text, int at)
    {
        var end = EndOfWord(text, at + 1, withDollars: false);
        if (end == text.Length || text[end] != '$' || char.IsAsciiDigit(text[at + 1]))
            return (SqlTokenKind.Parameter, end);

        var tag = text[at..(end + 1)];
        return (SqlTokenKind.Literal, text.IndexOf(tag, end + 1, StringComparison.Ordinal) is >= 0 and var last ? last + tag.Length : -1);
    }

    private static bool IsOfWord(char letter) =>
        char.IsAsciiLetterOrDigit(letter) || letter == '_' || !(char.IsAscii(letter) || char.IsWhiteSpace(letter));

    private static bool ContinuesWith(SqlToken token) => token.Is(",") || token.Is("AS") || token.Is("USING");

    private static int EndOfWord(string text, int at, bool withDollars)
    {
        bool Continues(char letter) => IsOfWord(letter) || (withDollars && letter == '$');
        while (at < text.Length && Continues(text[at]))
            at++;

        return at;
    }

    private static int EndOfQuotes(string text, int start, bool hasEscapes)
    {
        var quote = text[start];
        for (var at = start + 1; at < text.Length; at += 2)
        {
            var plain = text.AsSpan(at).IndexOfAny(quote, hasEscapes ? '\\' : quote);
            if (plain < 0)
                break;

            at += plain;
            if (text[at] == quote && !text.AsSpan(at + 1).StartsWith(quote))
                return at + 1;
        }

        return -1;
    }

    /// <summary>Comments between /* and */ can be nested.</summary>
    private static int EndOfComment(string text, int at)
    {
        for (var depth = 0; at < text.Length; at++)
        {
            if (text.AsSpan(at) is ['/', '*', ..] or ['*', '/', ..])
            {
                depth += text[at++] == '/' ? 1 : -1;
                if (depth == 0)
                    return at + 1;
            }
        }

        return -1;
    }
}
