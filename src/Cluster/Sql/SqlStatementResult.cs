namespace Cluster.Sql;

/// <summary>The result of a statement that writes.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.SqlStatementResult")]
public sealed record SqlStatementResult
{
    /// <summary>
    /// Gets the kind of statement, such as <c>CREATE TABLE</c>, <c>INSERT</c>, <c>UPDATE</c>, <c>DELETE</c>, <c>MERGE</c>,
    /// <c>DROP VIEW</c>, <c>COPY</c> or <c>VACUUM</c>.
    /// </summary>
    [Id(0)]
    public string Command { get; init; } = "";

    /// <summary>Gets a human-readable description of what the statement did.</summary>
    [Id(1)]
    public string Message { get; init; } = "";

    /// <summary>Gets the number of rows written, changed or deleted, or null for another kind of statement.</summary>
    [Id(2)]
    public long? Rows { get; init; }

    /// <summary>Gets the table version that the statement committed, or null.</summary>
    [Id(3)]
    public long? Version { get; init; }

    /// <summary>Gets warnings about the files that were read and the values that were converted.</summary>
    [Id(4)]
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Gets the name of the silo that ran the statement.</summary>
    [Id(5)]
    public string Silo { get; init; } = "";

    /// <summary>Gets how long the statement took on that silo.</summary>
    [Id(6)]
    public TimeSpan Duration { get; init; }

    /// <summary>Gets how the statement's query was split across silos. Null if no query ran.</summary>
    [Id(7)]
    public SqlPlan? Plan { get; init; }
}
