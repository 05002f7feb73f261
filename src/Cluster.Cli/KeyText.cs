using System.Globalization;
using System.Text;

namespace Cluster.Cli;

/// <summary>
/// Makes untrusted keys safe for a terminal, so that control characters cannot move the cursor and long keys cannot fill the screen.
/// </summary>
internal static class KeyText
{
    public static string Display(string key, int width)
    {
        var shown = new StringBuilder();
        foreach (var rune in key.EnumerateRunes())
        {
            if (shown.Length >= width)
                return shown.Append(CultureInfo.InvariantCulture, $"... ({key.Length:N0} characters)").ToString();

            if (Rune.GetUnicodeCategory(rune) is UnicodeCategory.Control or UnicodeCategory.Format
                or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator)
            {
                shown.Append(CultureInfo.InvariantCulture, $"\\u{rune.Value:x4}");
            }
            else
            {
                shown.Append(rune);
            }
        }

        return shown.Length == 0 ? "(empty)" : shown.ToString();
    }
}
