namespace Cluster.Cli.Sql;

/// <summary>Finds where queries end: at a semicolon that stands in no text, name or comment.</summary>
internal static class SqlScript
{
    /// <summary>The place behind the first query's semicolon; -1 when the query goes on behind the text.</summary>
    public static int EndOfFirst(string text)
    {
        for (var at = 0; at < text.Length; at++)
        {
            switch (text[at])
            {
                case ';':
                    return at + 1;
                case '\'' or '"':
                    // A doubled quote within is a text that ends and another that begins.
                    at = Find(text, text[at].ToString(), at + 1, escapes: text[at] == '\'' && IsEscaping(text, at));
                    break;
                case '-' when Has(text, "--", at):
                    at = Find(text, "\n", at);
                    break;
                case '/' when Has(text, "/*", at):
                    at = EndOfComment(text, at);
                    break;
                case '$' when DollarTag(text, at) is { } tag:
                    at = Find(text, tag, at + tag.Length);
                    break;
                default:
                    break;
            }

            if (at < 0)
            {
                return -1;
            }
        }

        return -1;
    }

    /// <summary>Whether there is nothing to run: white space, comments, semicolons.</summary>
    public static bool IsBlank(string text)
    {
        for (var at = 0; at >= 0 && at < text.Length; at++)
        {
            if (Has(text, "--", at))
            {
                at = Find(text, "\n", at);
            }
            else if (Has(text, "/*", at))
            {
                at = EndOfComment(text, at);
            }
            else if (!char.IsWhiteSpace(text[at]) && text[at] != ';')
            {
                return false;
            }

            if (at < 0)
            {
                break;
            }
        }

        return true;
    }

    private static bool Has(string text, string mark, int at) => string.CompareOrdinal(text, at, mark, 0, mark.Length) == 0;

    /// <summary>The last character of the next mark, or -1.</summary>
    private static int Find(string text, string mark, int from, bool escapes = false)
    {
        for (var at = from; at < text.Length; at++)
        {
            if (escapes && text[at] == '\\')
            {
                at++;
            }
            else if (Has(text, mark, at))
            {
                return at + mark.Length - 1;
            }
        }

        return -1;
    }

    /// <summary>Comments between /* and */ may have others within.</summary>
    private static int EndOfComment(string text, int at)
    {
        var depth = 0;
        for (; at < text.Length; at++)
        {
            if (Has(text, "/*", at))
            {
                depth++;
                at++;
            }
            else if (Has(text, "*/", at))
            {
                at++;
                if (--depth == 0)
                {
                    return at;
                }
            }
        }

        return -1;
    }

    /// <summary>Whether a text is of the form E'...', in which a backslash takes the next character as it is.</summary>
    private static bool IsEscaping(string text, int quote) =>
        quote > 0 && text[quote - 1] is 'e' or 'E'
            && (quote == 1 || !(char.IsLetterOrDigit(text[quote - 2]) || text[quote - 2] is '_' or '$'));

    /// <summary>The mark of a text such as <c>$$it's$$</c> or <c>$tag$...$tag$</c>; null for a parameter.</summary>
    private static string? DollarTag(string text, int at)
    {
        if (at > 0 && (char.IsLetterOrDigit(text[at - 1]) || text[at - 1] is '_' or '$'))
        {
            return null;
        }

        var end = at + 1;
        while (end < text.Length && (char.IsLetterOrDigit(text[end]) || text[end] == '_'))
        {
            end++;
        }

        return end < text.Length && text[end] == '$' && !(end > at + 1 && char.IsAsciiDigit(text[at + 1])) ? text[at..(end + 1)] : null;
    }
}
