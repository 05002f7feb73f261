using Cluster.Silo.Tables;

namespace Cluster.Silo.Sql;

/// <summary>Tables that queries know by a name instead of a path: the views of streams.</summary>
internal interface INamedTables
{
    /// <summary>Null when there is no such table.</summary>
    /// <exception cref="ClusterException">It cannot be read.</exception>
    Task<NamedTable?> ReadAsync(string name, CancellationToken cancellationToken);

    /// <summary>Returns why a table that a stream keeps up to date may be out of date, or null.</summary>
    Task<string?> FindWarningAsync(string name, TableSnapshot table, CancellationToken cancellationToken);
}

/// <summary>A table as JSON lines, with its columns as <c>read_json</c> takes them.</summary>
internal sealed record NamedTable(string Name, string Columns, byte[] Lines)
{
    /// <summary>Why the rows may be out of date, or null.</summary>
    public string? Warning { get; init; }
}
