namespace Cluster.Sql;

/// <summary>
/// Thrown when a query is rejected or fails. The message gives the cause, and the position in the query or the file and line.
/// </summary>
[GenerateSerializer, Alias("Cluster.Sql.SqlFailedException")]
public sealed class SqlFailedException : ClusterException
{
    /// <summary>Creates the exception with the query's error message.</summary>
    public SqlFailedException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }

    /// <summary>Gets the one-based line of the error in the query, or null if the error has no position.</summary>
    [Id(0)]
    public int? Line { get; init; }

    /// <summary>
    /// Gets the one-based character position of the error within <see cref="Line"/>, or null if the error has no position.
    /// </summary>
    [Id(1)]
    public int? Column { get; init; }

    /// <summary>Gets whether a valid statement failed because a disk is full or a store did not respond, so a retry may succeed.</summary>
    [Id(2)]
    public bool IsTransient { get; init; }
}
