namespace Cluster.Streams;

/// <summary>A sink that writes one row per item to a PostgreSQL table.</summary>
/// <param name="Database">The name of a connection string configured on the silos, or a connection string.</param>
/// <param name="Table">The table name as written in SQL, such as <c>orders</c> or <c>sales.orders</c>.</param>
/// <param name="Keys">
/// The columns of a unique index. An item replaces the row that has the same values in these columns. Without keys, rows are only inserted.
/// </param>
public sealed record PostgresOutput<T>(string Database, string Table, IReadOnlyList<string>? Keys = null) : StreamSink<T>;
