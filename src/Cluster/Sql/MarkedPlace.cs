using System.Globalization;
using System.Text.RegularExpressions;

namespace Cluster.Sql;

/// <summary>Finds the place in a query that an error marks: the line after <c>LINE 2:</c>, and a <c>^</c> under the character.</summary>
internal static partial class MarkedPlace
{
    private const string Cut = "...";

    /// <summary>The line and the column, both from 1, or null when the error marks none.</summary>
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
            // Of a long line a part is shown, which says where it begins.
            var part = shown[Cut.Length..];
            var start = text.IndexOf(part, StringComparison.Ordinal);
            if (start < 0 && part.EndsWith(Cut, StringComparison.Ordinal))
            {
                start = text.IndexOf(part[..^Cut.Length], StringComparison.Ordinal);
            }

            column = start < 0 ? 0 : start + column - Cut.Length;
        }

        return (line, Math.Min(column, text.Length) + 1);
    }

    [GeneratedRegex(@"^(?<head>LINE (?<line>\d+): )(?<shown>.*)\n(?<before> *)\^", RegexOptions.Multiline)]
    private static partial Regex Mark();
}
