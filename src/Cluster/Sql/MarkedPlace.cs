using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Cluster.Sql.Protocol;

namespace Cluster.Sql;

/// <summary>Finds the query position that an error message marks with a <c>LINE 2:</c> excerpt and a <c>^</c> below it.</summary>
internal static partial class MarkedPlace
{
    private const string Cut = "...";

    /// <summary>Returns the one-based line and column, or null if the error has no position.</summary>
    public static (int Line, int Column)? Find(string message, string query)
    {
        var mark = Mark().Match(message);
        var lines = query.Split('\n');
        if (!mark.Success || !int.TryParse(mark.Groups["line"].ValueSpan, CultureInfo.InvariantCulture, out var line) || line < 1
            || line > lines.Length)
        {
            return null;
        }

        var text = lines[line - 1].TrimEnd('\r');
        var shown = mark.Groups["shown"].Value;
        var column = Math.Clamp(mark.Groups["before"].Length - mark.Groups["head"].Length, 0, shown.Length);
        if (shown.StartsWith(Cut, StringComparison.Ordinal) && column > Cut.Length && !text.StartsWith(Cut, StringComparison.Ordinal))
        {
            // The message shows only an excerpt of a long line, so find the excerpt's offset in that line.
            var part = shown[Cut.Length..];
            var start = text.IndexOf(part, StringComparison.Ordinal);
            if (start < 0 && part.EndsWith(Cut, StringComparison.Ordinal))
                start = text.IndexOf(part[..^Cut.Length], StringComparison.Ordinal);

            column = start < 0 ? 0 : start + column - Cut.Length;
        }

        return (line, Math.Min(column, text.Length) + 1);
    }

    /// <summary>Adds a mark under a character of the statement to a message.</summary>
    public static string Add(string message, string statement, int position) =>
        QueryPlace.Describe(message, statement, Encoding.UTF8.GetByteCount(statement.AsSpan(0, position)));

    /// <summary>
    /// Moves the mark of an error in a query to the statement that contains the query. Removes a mark in SQL that the user did not write.
    /// </summary>
    public static string Move(string message, string statement)
    {
        if (Mark().Match(message) is not { Success: true } mark)
            return message;

        var shown = mark.Groups["shown"].Value;
        var part = shown.Trim('.', '\r');
        var column = mark.Groups["before"].Length - mark.Groups["head"].Length - (shown.Length - shown.TrimStart('.').Length);
        var start = statement.IndexOf(part, StringComparison.Ordinal);
        var isCertain = start >= 0 && start == statement.LastIndexOf(part, StringComparison.Ordinal);
        var text = message[..mark.Index].TrimEnd();
        return (isCertain ? Add(text, statement, start + Math.Clamp(column, 0, part.Length)) : text)
            + message[(mark.Index + mark.Length)..];
    }

    [GeneratedRegex(@"^(?<head>LINE (?<line>\d+): )(?<shown>.*)\n(?<before> *)\^", RegexOptions.Multiline)]
    private static partial Regex Mark();
}
