namespace Cluster.Streams;

/// <summary>The rows that are inserted into a PostgreSQL table, in the order of a key that a sequence gives.</summary>
/// <param name="Database">The name of a connection string of the silos, or a connection string.</param>
/// <param name="Table">The table, as in SQL: <c>orders</c>, <c>sales.orders</c>. Views and foreign tables are refused.</param>
/// <param name="Key">An integer column that a sequence fills, or that has a unique index and only rises.</param>
public sealed record PostgresRows<T>(string Database, string Table, string Key = "id") : StreamSource<T>;
