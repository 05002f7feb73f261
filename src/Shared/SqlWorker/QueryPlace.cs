using System.Text;

namespace Cluster.Sql.Protocol;

/// <summary>Formats an error position as DuckDB does: the line, with a caret under the character.</summary>
internal static class QueryPlace
{
    private const int MaxShown = 120;

    /// <param name="message">The error message.</param>
    /// <param name="text">The query.</param>
    /// <param name="position">The UTF-8 byte offset.</param>
    public static string Describe(string message, string text, int position)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        var before = Encoding.UTF8.GetString(bytes, 0, Math.Clamp(position, 0, bytes.Length));
        var line = before.Count(letter => letter == '\n') + 1;
        var start = before.LastIndexOf('\n') + 1;
        var end = text.IndexOf('\n', start);
        var column = before.Length - start;
        var shown = (end < 0 ? text[start..] : text[start..end]).TrimEnd('\r');

        // Show only the part of a long line around the position.
        var from = column > MaxShown / 2 ? column - (MaxShown / 2) : 0;
        var prefix = $"LINE {line}: {(from > 0 ? "..." : "")}";
        return $"{message}\n\n{prefix}{shown.Substring(from, Math.Min(MaxShown, shown.Length - from))}\n"
            + $"{new string(' ', prefix.Length + column - from)}^";
    }
}
