using Orleans.Concurrency;

namespace Cluster.Sql;

/// <summary>
/// Runs one client's writing statements, one after the other. Each call carries the whole statement, so another silo can start a new
/// attempt. An attempt prepares its change and then waits for the client's permit, so the client knows which attempts may have committed.
/// </summary>
[Alias("Cluster.Sql.ISqlStatementGrain")]
internal interface ISqlStatementGrain : IGrainWithGuidKey
{
    /// <summary>Starts an attempt if none is running, and returns its progress. Returns null if the wait times out.</summary>
    [Alias("Run"), Idempotent, AlwaysInterleave]
    Task<StatementProgress?> RunAsync(StatementOrder order, TimeSpan wait, CancellationToken cancellationToken);

    /// <summary>Cancels the running attempt, if any.</summary>
    [Alias("Cancel"), Idempotent, AlwaysInterleave]
    Task CancelAsync(CancellationToken cancellationToken);

    /// <summary>Deletes the rows that an attempt has exported.</summary>
    [Alias("DeleteExport"), Idempotent, AlwaysInterleave]
    Task DeleteExportAsync(Guid attempt, CancellationToken cancellationToken);

    [Alias("ListTables"), Idempotent, AlwaysInterleave, ResponseTimeout("00:00:30")]
    Task<SqlTableInfo[]> ListTablesAsync(CancellationToken cancellationToken);
}

internal enum StatementPurpose
{
    Execute,

    /// <summary>The text is a query, whose rows become <see cref="ExportedRows"/>.</summary>
    Export,
    ExportRepeatably,
}

/// <summary>A statement request from a client to a silo.</summary>
/// <param name="Id">Identifies the statement in table logs and in the catalog, for all attempts.</param>
/// <param name="Question">The text and its parameters.</param>
/// <param name="Purpose">Whether to execute the statement or export its rows.</param>
/// <param name="Permit">The attempt that may commit, if any.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.StatementOrder")]
internal sealed record StatementOrder(
    [property: Id(0)] Guid Id, [property: Id(1)] SqlQuestion Question, [property: Id(2)] StatementPurpose Purpose,
    [property: Id(3)] Guid? Permit = null);

/// <summary>The state of an attempt. Without a result or an error, it waits for its permit.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.StatementProgress")]
internal sealed record StatementProgress([property: Id(0)] Guid Attempt)
{
    [Id(1)]
    public SqlStatementResult? Result { get; init; }

    [Id(2)]
    public string? Error { get; init; }

    /// <summary>Whether the attempt may have committed despite its <see cref="Error"/>.</summary>
    [Id(3)]
    public bool IsInDoubt { get; init; }

    /// <summary>Whether the statement takes effect once even if several attempts commit.</summary>
    [Id(4)]
    public bool IsIdempotent { get; init; }

    /// <inheritdoc cref="SqlFailedException.IsTransient"/>
    [Id(5)]
    public bool IsTransient { get; init; }
}
