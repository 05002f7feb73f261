using Cluster.Formats;
using Cluster.Silo.Tables;

namespace Cluster.Silo.Sql;

/// <summary>Tables that queries know by a name instead of a path: the views of streams.</summary>
internal interface INamedTables
{
    /// <summary>Null when there is no such table.</summary>
    /// <exception cref="ClusterException">It cannot be read.</exception>
    /// <exception cref="TableException">It is stale, and that is not allowed.</exception>
    Task<NamedTable?> ReadAsync(string name, bool allowsStale, CancellationToken cancellationToken);

    /// <summary>Reads a table that a stream may keep up to date, again while it fills. Also returns why it may be out of date.</summary>
    /// <exception cref="TableException">It is stale, and that is not allowed.</exception>
    Task<(TableSnapshot Table, string? Warning)> ReadTableAsync(
        string name, bool allowsStale, Func<Task<TableSnapshot>> read, CancellationToken cancellationToken);
}

/// <summary>A table as JSON lines, with its columns as <c>read_json</c> takes them.</summary>
internal sealed record NamedTable(string Name, string Columns, byte[] Lines)
{
    /// <summary>Why the rows may be out of date, or null.</summary>
    public string? Warning { get; init; }

    /// <inheritdoc cref="Cluster.Streams.Protocol.StreamPlan.SourceTypes"/>
    public Dictionary<string, string>? SourceTypes { get; init; }
}
