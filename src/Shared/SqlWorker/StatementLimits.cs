using System.Globalization;
using Cluster.Shared;

namespace Cluster.Sql.Protocol;

/// <summary>
/// Limits a statement's size before it is parsed. DuckDB's memory limit does not cover planning, and its time for planning grows with the
/// square of some counts, and doubles with each level of some expressions.
/// </summary>
internal static class StatementLimits
{
    private const string UseAFile = "Put the data into a file, or send several statements.";

    private static readonly Limit Characters = new(16_000_000, "characters", UseAFile);
    private static readonly Limit Tokens = new(1_000_000, "words, values and symbols", UseAFile);
    private static readonly Limit Commas = new(200_000, "commas", UseAFile);
    private static readonly Limit Conditions = new(4_000, "ANDs and ORs", "Use IN with a list, or join a table of the values.");
    private static readonly Limit Cases = new(10_000, "WHENs", "Join a table of the values.");
    private static readonly Limit Unions = new(2_000, "UNIONs, EXCEPTs and INTERSECTs", "Use VALUES, or a glob for many files.");
    private static readonly Limit Columns = new(10_000, "columns in one SELECT", "Select fewer, or use *.");
    private static readonly Limit Joins = new(64, "joins in one FROM", "Store a part of the result in a table.");
    private static readonly Limit Parentheses = new(1_000, "levels of parentheses", "Move parts of it into WITH.");
    private static readonly Limit Lists = new(64, "levels of lists and structs", "Write the value as JSON.");
    private static readonly Limit Subqueries = new(14, "levels of NULLIF and of subqueries in expressions", "Move parts of it into WITH.");

    /// <summary>Returns why a statement is too large, or null.</summary>
    public static string? Refusal(string text)
    {
        if (Characters.Refusal(text.Length) is { } tooLong)
            return tooLong;

        var (outer, level, previous) = (new Stack<Level>(), default(Level), "");
        var (tokens, commas, conditions, cases, unions) = (0, 0, 0, 0, 0);
        foreach (var token in SqlToken.Read(text))
        {
            var word = token.Kind is SqlTokenKind.Word or SqlTokenKind.Symbol ? token.Text.ToUpperInvariant() : "";
            if (word is "(" or "[" or "{")
                outer.Push(level);

            level = word is ")" or "]" or "}" && outer.Count > 0 ? outer.Pop() : level.After(previous, word);
            previous = word;
            var refusal = Tokens.Refusal(++tokens) ?? word switch
            {
                "AND" or "OR" => Conditions.Refusal(++conditions),
                "WHEN" => Cases.Refusal(++cases),
                "UNION" or "EXCEPT" or "INTERSECT" => Unions.Refusal(++unions),
                "," => Commas.Refusal(++commas) ?? Columns.Refusal(level.Columns),
                "JOIN" => Joins.Refusal(level.Joins),
                _ => Parentheses.Refusal(outer.Count) ?? Lists.Refusal(level.Lists) ?? Subqueries.Refusal(level.Subqueries),
            };
            if (refusal is not null)
                return refusal;
        }

        return null;
    }

    private sealed record Limit(int Max, string What, string Remedy)
    {
        public string? Refusal(int count) =>
            count <= Max ? null : string.Create(CultureInfo.InvariantCulture, $"A statement can have at most {Max:N0} {What}. {Remedy}");
    }

    /// <summary>The counts within one pair of brackets. Outside a select list, <c>Columns</c> is 0.</summary>
    private readonly record struct Level(bool IsExpression, int Subqueries, int Lists, int Joins, int Columns)
    {
        public Level After(string previous, string word) => (previous, word) switch
        {
            (_, "(") => new(IsExpression, Subqueries + (previous == "NULLIF" ? 1 : 0), Lists, 0, 0),
            (_, "[" or "{") => new(IsExpression, Subqueries, Lists + 1, 0, 0),
            (_, "SELECT") => new(true, Subqueries + (IsExpression && previous == "(" ? 1 : 0), Lists, 0, 1),
            (_, ",") when Columns > 0 => this with { Columns = Columns + 1 },
            (not "DISTINCT", "FROM") or (_, "UNION" or "EXCEPT" or "INTERSECT") => this with { IsExpression = false, Columns = 0 },
            (_, "JOIN") => this with { IsExpression = false, Joins = Joins + 1 },
            (_, "WHERE" or "ON" or "HAVING") => this with { IsExpression = true },
            _ => this,
        };
    }
}
