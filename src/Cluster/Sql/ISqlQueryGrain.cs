using Orleans.Concurrency;

namespace Cluster.Sql;

/// <summary>
/// Runs one client's queries sequentially, on this grain's silo or distributed across silos. Each call carries the whole query, so another
/// silo can restart it after a crash. Restarting is safe because queries are read-only.
/// </summary>
[Alias("Cluster.Sql.ISqlQueryGrain")]
internal interface ISqlQueryGrain : IGrainWithGuidKey
{
    /// <summary>
    /// Starts the query if it is not running, and returns its result. Returns null if it is still running after <paramref name="wait"/>.
    /// The query is canceled if the client stops polling.
    /// </summary>
    [Alias("Run"), Idempotent, AlwaysInterleave]
    Task<SqlAnswer?> RunAsync(SqlQuestion question, TimeSpan wait, CancellationToken cancellationToken);

    /// <summary>Returns the next piece of a result from <see cref="RunAsync"/>, or null if the result was lost with its silo.</summary>
    /// <remarks>A read at the end of the result returns no bytes, and keeps the result from being discarded.</remarks>
    [Alias("Read"), Idempotent, AlwaysInterleave]
    Task<byte[]?> ReadAsync(long number, int from, CancellationToken cancellationToken);

    /// <summary>Returns a table's columns from its log, or none if the name is not that of a readable table.</summary>
    /// <param name="name">The table.</param>
    /// <param name="withSourceTypes">Whether a copy's columns have the types of their source.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    [Alias("Columns"), Idempotent, AlwaysInterleave]
    Task<SqlTableColumn[]> ColumnsOfTableAsync(string name, bool withSourceTypes, CancellationToken cancellationToken);

    /// <summary>Cancels the query if it is running.</summary>
    [Alias("Cancel"), Idempotent, AlwaysInterleave]
    Task CancelAsync(CancellationToken cancellationToken);
}

/// <summary>A query request from a client to a silo.</summary>
/// <param name="Text">The SQL text.</param>
/// <param name="Parameters">Its parameters, see <see cref="SqlQuery.ParameterBytes"/>.</param>
/// <param name="Folder">The base folder for relative paths.</param>
/// <param name="MaxRows">The maximum number of rows to return.</param>
/// <param name="AsArrow">Whether to return the result in the format of <see cref="SqlArrowTable"/>.</param>
/// <param name="Number">The sequence number, which lets the grain ignore late messages about an earlier query.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.SqlQuestion")]
internal sealed record SqlQuestion(
    [property: Id(0)] string Text, [property: Id(1)] byte[] Parameters, [property: Id(2)] string Folder, [property: Id(3)] int MaxRows,
    [property: Id(4)] bool AsArrow = false, [property: Id(5)] long Number = 0)
{
    /// <summary>See <see cref="Protocol.WorkerRequest.DecimalColumns"/>; null for none.</summary>
    [Id(6)]
    public string[]? DecimalColumns { get; init; }

    /// <summary>Null to read the latest rows at the current time.</summary>
    [Id(7)]
    public SqlMoment? Moment { get; init; }

    /// <summary>See <see cref="Protocol.WorkerRequest.Output"/>. Not serialized, so a client cannot make a query write.</summary>
    [field: NonSerialized]
    public string? Output { get; init; }

    /// <summary>The inputs that the silo resolved from the query's names. Never sent by a client.</summary>
    [field: NonSerialized]
    public Protocol.QueryInputs? Inputs { get; init; }
}

/// <summary>The state of the world that a PostgreSQL client's transaction reads, also through views.</summary>
/// <param name="Now">The value of <c>now()</c> in views.</param>
/// <param name="Versions">The version of each table by its folder; null for the latest ones.</param>
/// <param name="ReadsOnlyTables">Whether files and the views of streams are refused, because they cannot be read as they were.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.SqlMoment")]
internal sealed record SqlMoment(
    [property: Id(0)] DateTimeOffset Now, [property: Id(1)] Dictionary<string, long>? Versions, [property: Id(2)] bool ReadsOnlyTables);

/// <summary>The outcome of a query: a table or an error.</summary>
/// <param name="Table">The encoded result (see <see cref="SqlTable.Read"/>), or its first piece.</param>
/// <param name="Error">The error message if the query failed.</param>
/// <param name="Silo">The name of the silo that ran the query.</param>
/// <param name="Duration">How long the query took.</param>
/// <param name="Plan">How the query was distributed. A client gets one with every table.</param>
/// <param name="Bytes">The total size of the result; 0 if <paramref name="Table"/> is complete.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.SqlAnswer")]
internal sealed record SqlAnswer(
    [property: Id(0)] byte[]? Table, [property: Id(1)] string? Error, [property: Id(2)] string Silo = "",
    [property: Id(3)] TimeSpan Duration = default, [property: Id(4)] SqlPlan? Plan = null, [property: Id(5)] int Bytes = 0)
{
    /// <summary>See <see cref="SqlTable.Warnings"/>; null for none.</summary>
    [Id(6)]
    public string[]? Warnings { get; init; }

    /// <summary>Whether the query has read a table of the catalog.</summary>
    [Id(7)]
    public bool ReadsTables { get; init; }
}
