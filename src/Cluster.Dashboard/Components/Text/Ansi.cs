using System.Text.RegularExpressions;

namespace Cluster.Dashboard.Components;

/// <summary>Removes ANSI escape sequences from a line.</summary>
internal static partial class Ansi
{
    public static string Strip(string line) => line.Contains('\e') ? Sequence().Replace(line, "") : line;

    [GeneratedRegex(@"\e\[[0-9;?]*[ -/]*[@-~]|\e\][^\a]*\a")]
    private static partial Regex Sequence();
}
