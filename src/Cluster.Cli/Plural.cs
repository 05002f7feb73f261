namespace Cluster.Cli;

internal static class Plural
{
    /// <summary>A number with its noun, such as <c>1 row</c> or <c>1,200 rows</c>.</summary>
    public static string Count(long number, string noun) => $"{number:N0} {noun}{(number == 1 ? "" : "s")}";
}
