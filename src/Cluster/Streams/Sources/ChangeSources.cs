using System.Text.Json.Serialization;

namespace Cluster.Streams;

/// <summary>
/// A source that emits the rows of a PostgreSQL table, and then its inserts, updates and deletes, by logical replication. The stream keeps
/// a replication slot on the server until it is forgotten.
/// </summary>
/// <param name="Database">The name of a connection string configured on the silos, or a connection string.</param>
/// <param name="Table">The table name as written in SQL. The table needs a primary key and <c>REPLICA IDENTITY FULL</c>.</param>
public sealed record PostgresChanges<T>(string Database, string Table) : StreamSource<RowChange<T>>;

/// <summary>
/// A source that emits the rows of another stream's view, and then the differences between successive reads. A changed row is a delete
/// and an insert.
/// </summary>
/// <typeparam name="T">The view's row type, or a type with a subset of its properties.</typeparam>
/// <param name="Name">The view's name.</param>
public sealed record ViewChanges<T>(string Name) : StreamSource<RowChange<T>>
{
    /// <summary>For a SQL stream, a query over its joined tables whose rows it follows instead of a view's.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Query { get; init; }
}

/// <summary>
/// The current rows of a PostgreSQL table. An update, a delete or a truncation retracts the old rows from the groups, joins, views and
/// keyed sinks that follow. All such sources of one database share a replication slot, so each epoch's results are those of one commit.
/// </summary>
/// <param name="Database">The name of a connection string configured on the silos, or a connection string.</param>
/// <param name="Table">The table name as written in SQL. The table needs a primary key and <c>REPLICA IDENTITY FULL</c>.</param>
public sealed record LiveRows<T>(string Database, string Table) : StreamSource<T>;
