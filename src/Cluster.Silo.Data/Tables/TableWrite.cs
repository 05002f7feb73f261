namespace Cluster.Silo.Tables;

/// <summary>The behavior of a write if the table exists. Every mode creates a missing table.</summary>
internal enum WriteMode
{
    /// <summary>Fails.</summary>
    Create,

    Append,

    /// <summary>Replaces the rows and the schema. Earlier versions stay readable.</summary>
    Replace,
}

/// <summary>A write that has begun. Any silo can put files below its location, and any silo can commit them.</summary>
/// <param name="Name">The table's name.</param>
/// <param name="Location">The table's folder, without a trailing slash.</param>
/// <param name="Mode">What happens to an existing table.</param>
/// <param name="OperationId">The same for all attempts. At most one of them commits.</param>
/// <param name="ReadVersion">The table's version when the write began, or -1 for a new table.</param>
/// <param name="Schema">The schema of that version.</param>
/// <param name="TableId">Distinguishes the table from a later one in the same folder.</param>
/// <param name="IsManaged">See <see cref="CatalogEntry.IsManaged"/>.</param>
/// <param name="Began">When the write began.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Tables.TableWrite")]
internal sealed record TableWrite(
    string Name, string Location, WriteMode Mode, string OperationId, long ReadVersion, TableSchema? Schema, string? TableId,
    bool IsManaged, DateTimeOffset Began)
{
    /// <summary>The commit of an earlier attempt. If there is one, nothing is left to do.</summary>
    [Id(0)]
    public TableCommit? Earlier { get; init; }

    /// <summary>Whether the rows do not depend on the table's. Such an append need not fail another engine's DELETE or MERGE.</summary>
    [Id(1)]
    public bool IsBlind { get; init; }

    /// <summary>The <see cref="Retention.FilesSetting"/> of a new table, or null for the default.</summary>
    [Id(2)]
    public string? FileRetention { get; init; }
}

/// <summary>The version that a write committed, and the number of rows that it added.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Tables.TableCommit")]
internal sealed record TableCommit(long Version, long Rows);
