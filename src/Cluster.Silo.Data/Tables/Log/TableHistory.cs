using System.Globalization;
using System.Text.Json.Nodes;
using Cluster.Formats;

namespace Cluster.Silo.Tables;

/// <summary>A commit as its writer described it. The counts are null if they are unknown.</summary>
internal sealed record TableVersion(
    long Version, DateTimeOffset Timestamp, string? Operation, long? Inserted, long? Updated, long? Deleted, string? Engine);

/// <summary>Reads the descriptions of a table's commits.</summary>
internal static class TableHistory
{
    /// <summary>Returns the newest versions that the log still has, newest first.</summary>
    public static async Task<List<TableVersion>> ListAsync(TableSnapshot table, int limit, CancellationToken cancellationToken)
    {
        var versions = new List<TableVersion>();
        foreach (var ages in Enumerable.Range(0, (int)Math.Min(limit, table.Version + 1)).Chunk(DeltaLog.Parallelism))
        {
            var found = await Task.WhenAll(ages.Select(age => FindAsync(table.Log, table.Version - age, cancellationToken)));
            versions.AddRange(found.OfType<TableVersion>());
            if (found.Contains(null))
                break;
        }

        return versions;
    }

    /// <summary>Returns the version that was the newest at a time, by its writers' clocks.</summary>
    public static async Task<long> VersionAtAsync(TableSnapshot table, DateTimeOffset time, CancellationToken cancellationToken)
    {
        TableVersion? best = null;
        for (var (low, high) = (0L, table.Version); low <= high;)
        {
            var middle = (low + high) / 2;
            var found = await FindAsync(table.Log, middle, cancellationToken);
            (low, high, best) = found?.Timestamp > time ? (low, middle - 1, best) : (middle + 1, high, found);
        }

        return best?.Version ?? throw new TableException(
            $"The log of the table at {table.Location} has no version from {time:u} or earlier. DESCRIBE HISTORY lists its versions.");
    }

    private static async Task<TableVersion?> FindAsync(DeltaLog log, long version, CancellationToken cancellationToken)
    {
        if (await log.Store.FindAsync(log.CommitKey(version), cancellationToken) is not { } file)
            return null;

        var actions = await log.ReadCommitAsync(version, cancellationToken);
        var info = actions.Select(action => action.CommitInfo).OfType<JsonObject>().FirstOrDefault() ?? [];
        var time = long.TryParse($"{info["inCommitTimestamp"] ?? info["timestamp"]}", CultureInfo.InvariantCulture, out var milliseconds)
            && milliseconds is > 0 and < 1L << 47 ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds) : file.Modified;
        var (operation, engine) = (info["operation"]?.ToString(), info["engineInfo"]?.ToString());
        RowCounts? counts = engine == "Cluster" ? RowCounts.Of(actions) : null;
        var deleted = operation == "REPLACE TABLE" ? null : counts?.Deleted;
        return new(version, time, operation, counts?.Inserted, counts?.Updated, deleted, engine);
    }
}
