namespace Cluster.Formats;

/// <summary>How closely a column's name matches the name that was asked for. A greater value is a better match.</summary>
internal enum NameMatch
{
    None,

    /// <summary>The same letters and digits: <c>margin %</c> for <c>Margin</c>.</summary>
    Letters,

    /// <summary>Equal except for case, spaces, underscores and hyphens: <c>user_id</c> for <c>UserId</c>.</summary>
    Words,

    /// <summary>Equal except for case.</summary>
    IgnoringCase,

    Exact,
}

/// <summary>Resolves a property name or a user-supplied name to a column. An exact match takes precedence.</summary>
internal static class ColumnNames
{
    /// <summary>The index of the column that matches a name best, or -1.</summary>
    /// <exception cref="TableException">Two columns match equally well. The caller adds the file name to the message.</exception>
    public static int IndexOf(string name, IReadOnlyList<string> columns)
    {
        var index = Find(name, columns, out var rival);
        return rival < 0 ? index : throw new TableException(Ambiguity(name, columns[index], columns[rival]));
    }

    /// <summary>The index of the first column that matches a name best, or -1.</summary>
    /// <param name="name">The name that was asked for.</param>
    /// <param name="columns">The names of the columns.</param>
    /// <param name="rival">The index of another column that matches equally well, or -1.</param>
    public static int Find(string name, IReadOnlyList<string> columns, out int rival)
    {
        var index = -1;
        var best = NameMatch.None;
        rival = -1;
        for (var i = 0; i < columns.Count; i++)
        {
            var match = Match(name, columns[i]);
            if (match > best)
            {
                best = match;
                index = i;
                rival = -1;
            }
            else if (match == best && match != NameMatch.None && rival < 0)
            {
                rival = i;
            }
        }

        return index;
    }

    /// <summary>How closely a column matches a name. Spaces around the column's name do not count.</summary>
    public static NameMatch Match(string name, string column)
    {
        column = column == name ? column : column.Trim();
        return column == name ? NameMatch.Exact
            : column.Equals(name, StringComparison.OrdinalIgnoreCase) ? NameMatch.IgnoringCase
            : Letters(name) is not { Length: > 0 } letters || letters != Letters(column) ? NameMatch.None
            : Words(name) == Words(column) ? NameMatch.Words
            : NameMatch.Letters;
    }

    /// <summary>The error text for two columns that match equally well. It continues a sentence that names the file.</summary>
    public static string Ambiguity(string name, string first, string second) => first == second
        ? $"it has two columns named '{first}', and either may be meant by {name}. Rename one of them."
        : $"its columns '{first}' and '{second}' may both be meant by {name}. Use the exact name of one, or rename the other.";

    private static string Letters(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToLowerInvariant();

    private static string Words(string name) =>
        string.Concat(name.Where(letter => letter is not ('_' or '-') && !char.IsWhiteSpace(letter))).ToLowerInvariant();
}
