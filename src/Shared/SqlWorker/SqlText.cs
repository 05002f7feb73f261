using System.Text;
using Cluster.Shared;

namespace Cluster.Sql.Protocol;

/// <summary>Strings, names and paths as DuckDB reads them.</summary>
internal static class SqlText
{
    public static string Quoted(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    public static string Identifier(string name) => DoubleQuotes.Around(name);

    /// <summary>The glob that matches only this file.</summary>
    public static string WithoutWildcards(string file) => file.AsSpan().ContainsAny("*?[")
        ? string.Concat(file.Select(letter => letter is '*' or '?' or '[' ? $"[{letter}]" : $"{letter}"))
        : file;

    /// <summary>Whether two names are certainly the same. DuckDB ignores the case of ASCII letters only.</summary>
    public static bool IsSameName(string? first, string second) =>
        first is not null && (first == second || Ascii.EqualsIgnoreCase(first, second));
}
