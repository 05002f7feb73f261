using System.Text.RegularExpressions;
using Cluster.Sql;

namespace Cluster.Dashboard.Components.Parts.Sql;

/// <summary>A table or a file whose columns the editor completes.</summary>
/// <param name="Name">A table's name, or a file's path as a string literal.</param>
/// <param name="IsTable">True for a table or a view.</param>
/// <param name="Columns">The columns, if they are known.</param>
public sealed partial record QuerySource(string Name, bool IsTable, IReadOnlyList<SqlTableColumn> Columns)
{
    /// <summary>Returns the URL of the SQL page with a query of a quoted table or file.</summary>
    public static string Link(string source) => $"sql#{Uri.EscapeDataString($"FROM {source}")}";

    /// <summary>Lists the views of all streams, except those that the catalog lists too.</summary>
    public static async Task<List<string>> StreamViewsAsync(
        ClusterClient client, IEnumerable<SqlTableInfo> catalog, CancellationToken cancellationToken) =>
    [
        .. (await client.Streams.ListAsync(cancellationToken)).SelectMany(stream => stream.Views)
            .Except(catalog.Select(table => table.Name), StringComparer.OrdinalIgnoreCase).Order(StringComparer.OrdinalIgnoreCase),
    ];

    /// <summary>Matches the names of files that a query can read without naming a reader.</summary>
    [GeneratedRegex(@"\.((csv|tsv|json|jsonl|ndjson)(\.gz|\.zst)?|parquet|xlsx)$", RegexOptions.IgnoreCase)]
    public static partial Regex Queryable { get; }
}
