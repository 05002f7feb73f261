using System.Text.Json.Nodes;
using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Streams.Sql.Statements;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Sql.Sources;

/// <summary>Finds <see cref="SqlSource.Whole"/> in the SELECT that reads the source. Its output columns count as used.</summary>
internal static class WholeNames
{
    private static readonly StringComparer Names = StringComparer.OrdinalIgnoreCase;

    public static string[] Of(JsonObject query) =>
    [
        .. query.Nodes()
            .Where(table => table.Type() == "TABLE_FUNCTION"
                && table.Nodes().Any(call => FollowCall.Functions.Contains(call.Text("function_name"), Names)))
            .SelectMany(OfTable).Distinct(Names),
    ];

    private static IEnumerable<string> OfTable(JsonObject table)
    {
        var (select, alias) = (table.OwnSelect(), PartitionedTable.AliasOf(table));
        return table["column_name_alias"] is JsonArray { Count: > 0 }
            ? [""]
            : select.Nodes().Select(NameOf).OfType<string>().Select(name => Names.Equals(name, alias) ? "" : name);

        string? NameOf(JsonObject node) => node.Class() switch
        {
            "COLUMN_REF" => (string?)node["column_names"]!.AsArray()[^1],
            "STAR" when node.Text("relation_name") is { Length: > 0 } owner => owner,
            var kind when (kind is "STAR" or "POSITIONAL_REFERENCE" || node.Text("ref_type") == "NATURAL") && node.OwnSelect() == select =>
                "",
            _ => null,
        };
    }
}
