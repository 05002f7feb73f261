using Orleans.Concurrency;

namespace Cluster.Sql;

/// <summary>
/// Queries of one client, one after the other. The silo of this grain runs them, or shares them out to others. Each call carries the whole
/// question, so that another silo can begin anew when that one has died: a query only reads.
/// </summary>
[Alias("Cluster.Sql.ISqlQueryGrain")]
internal interface ISqlQueryGrain : IGrainWithGuidKey
{
    /// <summary>
    /// Starts the query unless it runs, and gives its answer; null when it still runs after <paramref name="wait"/>. A query that nobody
    /// asks for any more is stopped.
    /// </summary>
    [Alias("Run"), Idempotent, AlwaysInterleave]
    Task<SqlAnswer?> RunAsync(SqlQuestion question, TimeSpan wait, CancellationToken cancellationToken);

    /// <summary>
    /// Gives more of a result that <see cref="RunAsync"/> has begun to give; null when this silo does not have it, because the one that had
    /// it is gone.
    /// </summary>
    [Alias("Read"), Idempotent, AlwaysInterleave]
    Task<byte[]?> ReadAsync(long number, int from, CancellationToken cancellationToken);

    /// <summary>Stops the query, if it runs.</summary>
    [Alias("Cancel"), Idempotent, AlwaysInterleave]
    Task CancelAsync(CancellationToken cancellationToken);
}

/// <summary>A query on its way to a silo.</summary>
/// <param name="Text">The SQL text.</param>
/// <param name="Parameters">Its parameters, see <see cref="SqlQuery.ParameterBytes"/>.</param>
/// <param name="Folder">Where relative paths start.</param>
/// <param name="MaxRows">How many rows are wanted at most.</param>
/// <param name="TakesPieces">
/// Whether the caller reads on when the answer has only the first bytes of the result. Older clients do not.
/// </param>
/// <param name="AsArrow">Whether the table is wanted as <see cref="SqlArrowTable"/> has it.</param>
/// <param name="Number">Counts the queries of a grain, which ignores late messages about an earlier one.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.SqlQuestion")]
internal sealed record SqlQuestion(
    [property: Id(0)] string Text, [property: Id(1)] byte[] Parameters, [property: Id(2)] string Folder, [property: Id(3)] int MaxRows,
    [property: Id(4)] bool TakesPieces = false,
    [property: Id(5)] bool AsArrow = false, [property: Id(6)] long Number = 0)
{
    /// <summary>See <see cref="Protocol.WorkerRequest.DecimalColumns"/>; null for none.</summary>
    [Id(7)]
    public string[]? DecimalColumns { get; init; }

    /// <summary>See <see cref="Protocol.WorkerRequest.Output"/>. It never travels, so a client cannot make a query write.</summary>
    [field: NonSerialized]
    public string? Output { get; init; }

    /// <summary>What the silo has resolved the query's names to. It never comes from a client.</summary>
    [field: NonSerialized]
    public Protocol.QueryInputs? Inputs { get; init; }
}

/// <summary>How a query ended: with a table or with an error.</summary>
/// <param name="Table">What <see cref="SqlTable.Read"/> reads, or its first bytes.</param>
/// <param name="Error">Why there is no table.</param>
/// <param name="Silo">The name of the silo that ran it.</param>
/// <param name="Duration">How long that took.</param>
/// <param name="Plan">How it was shared out; null from silos of older versions.</param>
/// <param name="Bytes">How many bytes the table has; 0 when <paramref name="Table"/> has them all.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.SqlAnswer")]
internal sealed record SqlAnswer(
    [property: Id(0)] byte[]? Table, [property: Id(1)] string? Error, [property: Id(2)] string Silo = "", [property: Id(
        3)] TimeSpan Duration = default,
    [property: Id(4)] SqlPlan? Plan = null, [property: Id(5)] int Bytes = 0)
{
    /// <summary>See <see cref="SqlTable.Warnings"/>; null for none.</summary>
    [Id(6)]
    public string[]? Warnings { get; init; }

    /// <summary>Whether the query has read a table of the catalog.</summary>
    [Id(7)]
    public bool ReadsTables { get; init; }
}
