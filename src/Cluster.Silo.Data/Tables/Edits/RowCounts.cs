using System.Globalization;
using System.Text.Json.Nodes;

namespace Cluster.Silo.Tables;

/// <summary>What a statement did to a table's rows. Its commit records them, for the history and for a repeated attempt.</summary>
internal readonly record struct RowCounts(long Inserted, long Updated, long Deleted)
{
    private const string Metrics = "operationMetrics";

    public static RowCounts Of(IReadOnlyList<LogAction> commit)
    {
        var metrics = commit.FirstOrDefault(action => action.CommitInfo is not null)?.CommitInfo![Metrics];
        var inserted = Read("numInsertedRows") ?? Read("numOutputRows") ?? 0;
        return new(inserted, Read("numUpdatedRows") ?? 0, Read("numDeletedRows") ?? 0);

        long? Read(string name) => long.TryParse($"{metrics?[name]}", CultureInfo.InvariantCulture, out var count) ? count : null;
    }

    public void AddTo(JsonNode commitInfo)
    {
        var metrics = commitInfo[Metrics]!;
        (metrics["numInsertedRows"], metrics["numUpdatedRows"], metrics["numDeletedRows"]) = ($"{Inserted}", $"{Updated}", $"{Deleted}");
    }
}
