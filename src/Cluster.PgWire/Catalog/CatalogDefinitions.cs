using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>The relations and functions of <c>catalog.sql</c>.</summary>
internal static partial class CatalogDefinitions
{
    private static readonly List<Definition> All = Read();
    private static readonly Dictionary<string, Definition> ByName = All.ToDictionary(definition => definition.Name);

    /// <summary>Whether a name is defined. The name of a function ends with <c>()</c>.</summary>
    public static bool Has(string name) => ByName.ContainsKey(name);

    /// <summary>Returns the expression of a function for some arguments.</summary>
    public static string Expand(string function, IReadOnlyList<string> arguments) => "(" + Argument().Replace(
        ByName[$"{function}()"].Sql,
        place => arguments.ElementAtOrDefault(place.Value[1] - '1') is { } argument
            ? $"({argument})"
            : throw new PgException(SqlState.SyntaxError, $"The function {function} needs more arguments.")) + ")";

    /// <summary>Returns the entries of a WITH clause for the relations that some names need, directly or not.</summary>
    public static List<string> RelationsFor(IEnumerable<string> names)
    {
        var needed = names.ToHashSet();
        foreach (var definition in Enumerable.Reverse(All).Where(definition => needed.Contains(definition.Name)))
            needed.UnionWith(definition.Words);

        return All.FindAll(definition => needed.Contains(definition.Name) && !definition.Name.EndsWith(')'))
            .ConvertAll(relation => $"\"{relation.Name.Split('.')[^1]}\" AS ({relation.Sql})");
    }

    private static List<Definition> Read()
    {
        using var file = new StreamReader(typeof(CatalogDefinitions).Assembly.GetManifestResourceStream("catalog.sql")!);
        return [.. Entry().Matches(file.ReadToEnd()).SelectMany(Define)];
    }

    private static IEnumerable<Definition> Define(Match entry)
    {
        var body = entry.Groups["body"].Value;
        var sql = entry.Groups["kind"].Value switch
        {
            "AS" => body,
            "EMPTY" => $"SELECT {Column().Replace(body, "NULL::$2 AS $1")} WHERE false",
            var json => $"SELECT unnest(from_json({json}::VARCHAR, '[{{{Column().Replace(body, "\"$1\": \"$2\"")}}}]'), max_depth := 2)",
        };
        var words = Tokens.Of(sql).Select(token => token.Text).ToHashSet();
        return entry.Groups["name"].Captures.Select(name => new Definition(name.Value, sql, words));
    }

    [GeneratedRegex(@"^(?:(?<name>[a-z_.()]+),?\s+)+(?<kind>AS|EMPTY|\$\w+)\s+(?<body>[^;]+);", RegexOptions.Multiline)]
    private static partial Regex Entry();

    [GeneratedRegex(@"(\w+) ([A-Z\[\]]+)")]
    private static partial Regex Column();

    [GeneratedRegex("@[1-9]")]
    private static partial Regex Argument();

    private sealed record Definition(string Name, string Sql, HashSet<string> Words);
}
