namespace Cluster.Shared;

internal static class DoubleQuotes
{
    // Quotes a CSV field or a SQL identifier. No doc comment: the OpenAPI generator fails on one that two assemblies contain.
    public static string Around(string text) => $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
}
