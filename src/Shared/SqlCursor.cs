namespace Cluster.Shared;

/// <summary>Reads the tokens of one statement from left to right. A dialect adds its names, its values and its errors.</summary>
internal abstract class SqlCursor(List<SqlToken> tokens)
{
    /// <summary>The number of tokens that were read.</summary>
    public int Position { get; set; }

    public bool IsAtEnd => Position >= tokens.Count;

    public bool Sees(params ReadOnlySpan<string> words)
    {
        for (var ahead = 0; ahead < words.Length; ahead++)
        {
            if (!TokenAt(ahead).Is(words[ahead]))
                return false;
        }

        return true;
    }

    /// <summary>Reads a sequence of keywords or symbols, if it comes next.</summary>
    public bool Take(params ReadOnlySpan<string> words)
    {
        var found = Sees(words);
        Position += found ? words.Length : 0;
        return found;
    }

    public void Expect(params ReadOnlySpan<string> words)
    {
        if (!Take(words))
            throw Mismatch(string.Join(' ', words));
    }

    protected abstract Exception Mismatch(string expected);

    /// <summary>Returns a token without reading it. Outside the statement, its text is empty.</summary>
    protected SqlToken TokenAt(int ahead) => (uint)(Position + ahead) < tokens.Count
        ? tokens[Position + ahead]
        : new SqlToken(SqlTokenKind.Symbol, "", tokens is [.., var last] ? last.End : 0);

    protected SqlToken ReadToken() => tokens[Position++];

    /// <summary>Skips to the end, to a closing parenthesis, or to the first place outside parentheses where the condition holds.</summary>
    protected void SkipUntil(Func<bool> stop)
    {
        for (var depth = 0; !IsAtEnd; Position++)
        {
            if (depth == 0 && (stop() || Sees(")")))
                return;

            depth += TokenAt(0).Is("(") ? 1 : TokenAt(0).Is(")") ? -1 : 0;
        }
    }
}
