using System.Text.RegularExpressions;
using Cluster.Shared;

namespace Cluster.PgWire;

/// <summary>A word, quoted name, string, parameter or symbol in SQL text. Words are in lower case; quotes are kept.</summary>
internal readonly partial record struct Token(string Text, int Start)
{
    public int End => Start + Text.Length;

    public bool IsParameter => Text is ['$', >= '0' and <= '9', ..];

    public bool IsString => Text is ['\'', ..] or ['e' or 'E', '\'', ..];

    /// <summary>The text without its quotes.</summary>
    public string Value => Text is [('\'' or '"') and var quote, .. var inner, var last] && last == quote
        ? inner.Replace($"{quote}{quote}", $"{quote}", StringComparison.Ordinal)
        : Text;

    /// <summary>Splits a text, and joins the characters of the operators for casts and patterns.</summary>
    public static IEnumerable<Token> Of(string text)
    {
        var end = 0;
        foreach (var (kind, found, start) in SqlToken.Read(text))
        {
            if (start >= end)
            {
                var whole = kind == SqlTokenKind.Symbol ? Operator().Match(text, start).Value : found;
                end = start + whole.Length;
                yield return new Token(kind == SqlTokenKind.Word ? whole.ToLowerInvariant() : whole, start);
            }
        }
    }

    [GeneratedRegex(@"\G(::|!?~+\*?|.)")]
    private static partial Regex Operator();
}

internal static class TokenLists
{
    /// <summary>The text of a token, or an empty string outside the list.</summary>
    public static string At(this List<Token> tokens, int index) => (uint)index < tokens.Count ? tokens[index].Text : "";
}
