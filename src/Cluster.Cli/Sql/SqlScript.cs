using Cluster.Shared;

namespace Cluster.Cli.Sql;

/// <summary>Finds where statements end: at a semicolon outside strings, names and comments.</summary>
internal static class SqlScript
{
    /// <summary>The position after the first statement's semicolon, or -1 if the statement is incomplete.</summary>
    public static int EndOfFirst(string text) =>
        SqlToken.Read(text).Where(token => token.Is(";")).Select(token => token.End).FirstOrDefault(-1);

    /// <summary>Whether there is nothing to run: white space, comments, semicolons.</summary>
    public static bool IsBlank(string text) =>
        SqlToken.Read(text).All(token => token.Is(";") || token.Text.StartsWith("/*", StringComparison.Ordinal));
}
