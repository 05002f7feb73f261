using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>The tokens of PostgreSQL's SQL. Words are in lower case; quotes are kept.</summary>
internal static partial class Tokens
{
    extension(SqlToken token)
    {
        public bool IsParameter => token.Text is ['$', >= '0' and <= '9', ..];

        public bool IsString => token.Text is ['\'', ..] or ['e' or 'E', '\'', ..];
    }

    /// <summary>Splits a text, and joins the characters of the operators for casts and patterns.</summary>
    public static IEnumerable<SqlToken> Of(string text)
    {
        var end = 0;
        foreach (var (kind, found, start) in SqlToken.Read(text))
        {
            if (start >= end)
            {
                var whole = found is ":" or "!" or "~" ? Operator().Match(text, start).Value : found;
                end = start + whole.Length;
                yield return new SqlToken(kind, kind == SqlTokenKind.Word ? whole.ToLowerInvariant() : whole, start);
            }
        }
    }

    /// <summary>The text of a token, or an empty string outside the list.</summary>
    public static string At(this List<SqlToken> tokens, int index) => (uint)index < tokens.Count ? tokens[index].Text : "";

    [GeneratedRegex(@"\G(::|!?~+\*?|.)")]
    private static partial Regex Operator();
}
