namespace Cluster.Streams;

/// <summary>A source that reads the rows inserted into a PostgreSQL table, in the order of an increasing key.</summary>
/// <param name="Database">The name of a connection string configured on the silos, or a connection string.</param>
/// <param name="Table">
/// The table name as written in SQL, such as <c>orders</c> or <c>sales.orders</c>. Views and foreign tables are rejected.
/// </param>
/// <param name="Key">An integer column that is filled by a sequence, or that has a unique index and only increases.</param>
public sealed record PostgresRows<T>(string Database, string Table, string Key = "id") : StreamSource<T>;
