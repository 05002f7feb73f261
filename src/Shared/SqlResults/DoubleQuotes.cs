namespace Cluster.Shared;

internal static class DoubleQuotes
{
    /// <summary>Quotes a CSV field or a SQL identifier. Both escape a quote by doubling it.</summary>
    public static string Around(string text) => $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
}
