using System.Text.Json;
using System.Text.RegularExpressions;

namespace Cluster.Shared;

/// <summary>
/// A comment after a table or file in a statement that was translated from PostgreSQL's SQL. It lists the types of the columns, on which
/// the translation's casts rely. With other types they would round, so the query worker then refuses the statement. Views store it.
/// </summary>
internal static partial class TypeNote
{
    /// <summary>The words by which a caller recognizes the refusal.</summary>
    public const string Outdated = "when its query was translated from PostgreSQL's SQL";

    private const string Start = " /*cluster types ";

    /// <summary>Without an asterisk, a name can neither open nor close a comment.</summary>
    public static string Of(IEnumerable<(string Name, string Type)> columns) =>
        Start + JsonSerializer.Serialize(columns.ToDictionary()).Replace("*", @"\u002A", StringComparison.Ordinal) + "*/";

    /// <summary>Whether a note starts at an index of a text.</summary>
    public static bool Follows(string text, int index) => text.AsSpan(index).StartsWith(Start, StringComparison.Ordinal);

    /// <summary>Finds the notes of a query, each with the name, the call or the subquery before it.</summary>
    public static IEnumerable<(string Source, Dictionary<string, string> Types)> In(string text)
    {
        var (opened, previous) = (new Stack<int>(), new SqlToken(SqlTokenKind.Symbol, "", 0));
        foreach (var token in SqlToken.Read(text.Contains(Start, StringComparison.Ordinal) ? text : ""))
        {
            if (token.Is("("))
                opened.Push(previous.Kind != SqlTokenKind.Symbol && previous.End == token.Start ? previous.Start : token.Start);

            var start = token.Is(")") && opened.TryPop(out var open) ? open : token.Start;
            if (Note().Match(text, token.End) is { Success: true } note)
                yield return (text[start..token.End], JsonSerializer.Deserialize<Dictionary<string, string>>(note.Groups[1].Value)!);

            previous = token;
        }
    }

    [GeneratedRegex(@"\G /\*cluster types (\{[^*]*\})\*/")]
    private static partial Regex Note();
}
