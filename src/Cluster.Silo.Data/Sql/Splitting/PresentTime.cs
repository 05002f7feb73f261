using System.Globalization;
using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>Replaces current-time functions with the query's start time, so that all parts use the same time.</summary>
internal static class PresentTime
{
    private const string Instant = "TIMESTAMP WITH TIME ZONE";

    /// <summary>The current-time functions and their result types. Queries run in UTC.</summary>
    private static readonly Dictionary<string, string> Types = new(StringComparer.OrdinalIgnoreCase)
    {
        ["now"] = Instant,
        ["get_current_timestamp"] = Instant,
        ["transaction_timestamp"] = Instant,
        ["current_timestamp"] = Instant,
        ["today"] = "DATE",
        ["current_date"] = "DATE",
    };

    public static void Fix(QueryAnalysis query, DateTimeOffset now)
    {
        // A column takes precedence over a function of the same name that is written without parentheses.
        var columns = ClearNames.Defined(query).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var node in query.Query.Nodes().ToList())
        {
            var name = CalledWithoutArguments(node, columns);
            if (name is not null && Types.TryGetValue(name, out var type))
            {
                var text = now.UtcDateTime.ToString(
                    type == Instant ? "yyyy-MM-dd HH:mm:ss.ffffff'+00'" : "yyyy-MM-dd", CultureInfo.InvariantCulture);
                node.ReplaceWith(Tree.Cast(Tree.Constant(text), type).Named(node.Text("alias") ?? ""));
            }
        }
    }

    private static string? CalledWithoutArguments(JsonObject node, HashSet<string> columns)
    {
        if (node.Class() == "FUNCTION" && !node.Items("children").Any())
            return node.Text("function_name");
        if (node.PlainColumn() is not { } plain)
            return null;
        return SameEverywhere.IsPlainFunction(plain) && !columns.Contains(plain) ? plain : null;
    }
}
