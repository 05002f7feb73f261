namespace Cluster.Sql;

/// <summary>Lists the cluster's tables and views. <see cref="ClusterSql.ExecuteAsync"/> creates and changes them.</summary>
public sealed class ClusterTables
{
    private readonly IGrainFactory _grains;

    internal ClusterTables(IGrainFactory grains) => _grains = grains;

    /// <summary>Returns all tables and views with their columns, sorted by name.</summary>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public async Task<IReadOnlyList<SqlTableInfo>> ListAsync(CancellationToken cancellationToken = default) =>
        await _grains.GetGrain<ISqlStatementGrain>(Guid.Empty).ListTablesAsync(cancellationToken).ConfigureAwait(false);
}

/// <summary>The kind of a catalog entry.</summary>
public enum SqlTableKind
{
    /// <summary>A Delta Lake table.</summary>
    Table,

    /// <summary>A stored query.</summary>
    View,
}

/// <summary>A table or a view.</summary>
/// <param name="Name">The name, which queries match without regard to case.</param>
/// <param name="Kind">Whether it is a table or a view.</param>
/// <param name="Columns">The columns in order. A view's reflect table changes immediately, and file changes within a minute.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.SqlTableInfo")]
public sealed record SqlTableInfo(
    [property: Id(0)] string Name, [property: Id(1)] SqlTableKind Kind, [property: Id(2)] IReadOnlyList<SqlTableColumn> Columns)
{
    /// <summary>Gets the table's folder as a store path, or null for a view.</summary>
    [Id(3)]
    public string? Location { get; init; }

    /// <summary>Gets the table's latest version, or null for a view.</summary>
    [Id(4)]
    public long? Version { get; init; }

    /// <summary>Gets the names of the table's partition columns.</summary>
    [Id(5)]
    public IReadOnlyList<string> PartitionBy { get; init; } = [];

    /// <summary>Gets the view's query, or null for a table.</summary>
    [Id(6)]
    public string? Query { get; init; }

    /// <summary>Gets why the table or view cannot be read, or null if it can. An unreadable one is listed without columns.</summary>
    [Id(7)]
    public string? Error { get; init; }
}

/// <summary>A column of a table or a view.</summary>
/// <param name="Name">The column name.</param>
/// <param name="Type">The SQL type, such as <c>BIGINT</c>, <c>DECIMAL(18,2)</c> or <c>VARCHAR[]</c>.</param>
/// <param name="IsNullable">Whether the column can be NULL.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.SqlTableColumn")]
public sealed record SqlTableColumn([property: Id(0)] string Name, [property: Id(1)] string Type, [property: Id(2)] bool IsNullable);
