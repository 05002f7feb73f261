namespace Cluster.Transactions.Postgres;

/// <summary>The PostgreSQL isolation level of an enlisted database.</summary>
public enum PostgresIsolation
{
    /// <summary>
    /// Each command sees the data that was committed when the command began. Rows read <c>FOR SHARE</c> or <c>FOR UPDATE</c> cannot change
    /// until the transaction finishes.
    /// </summary>
    ReadCommitted,

    /// <summary>
    /// All commands see the same snapshot. Writing a row that changed after the snapshot fails, and the transaction is retried.
    /// </summary>
    RepeatableRead,

    /// <summary>The transaction is serializable with respect to the other transactions of this database.</summary>
    Serializable,
}
