using Cluster.Silo.Sql.Statements;
using Cluster.Sql;
using Orleans.Services;

namespace Cluster.Silo.Sql.Parts;

/// <summary>
/// Runs query parts for other silos. It is addressed by silo, so a call reaches that incarnation or fails. All methods are idempotent.
/// </summary>
[Alias("Cluster.Sql.ISqlPartHost")]
internal interface ISqlPartHost : IGrainService
{
    /// <summary>
    /// Starts a part unless it is running, and returns its outcome; null if it is still running after <paramref name="wait"/>. A part that
    /// is no longer polled is canceled.
    /// </summary>
    [Alias("Run"), ResponseTimeout("00:00:10")]
    Task<SqlPartAnswer?> RunAsync([Immutable] SqlPart part, TimeSpan wait);

    /// <summary>Returns a chunk of a part's row file; empty if the part is no longer known.</summary>
    [Alias("Read"), ResponseTimeout("00:00:10")]
    Task<byte[]> ReadAsync(Guid id, int file, long from);

    /// <summary>Extends the retention of the parts' rows.</summary>
    [Alias("Keep"), ResponseTimeout("00:00:05")]
    Task KeepAsync([Immutable] IReadOnlyList<Guid> ids);

    /// <summary>Cancels parts and discards their rows.</summary>
    [Alias("Drop"), ResponseTimeout("00:00:05")]
    Task DropAsync([Immutable] IReadOnlyList<Guid> ids);
}

/// <summary>A request to run one part of a query.</summary>
/// <param name="Id">The part's unique ID.</param>
/// <param name="Question">The original request, with the part's tree as its text.</param>
/// <param name="Columns">The names under which the rows are stored.</param>
/// <param name="Slice">See <see cref="Cluster.Sql.Protocol.WorkerRequest.Slice"/>.</param>
/// <param name="Neighbours">How many silos of this machine work on the query, this one included: they share its processors.</param>
/// <param name="Buckets">See <see cref="Cluster.Sql.Protocol.WorkerRequest.Buckets"/>.</param>
/// <param name="OnlyBucket">See <see cref="Cluster.Sql.Protocol.WorkerRequest.OnlyBucket"/>.</param>
/// <param name="Reads">The rows of earlier parts that this one reads.</param>
/// <param name="GivesResult">Whether the rows belong to the result, and so are subject to its size limit.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.SqlPart")]
internal sealed record SqlPart(
    [property: Id(0)] Guid Id, [property: Id(1)] SqlQuestion Question, [property: Id(2)] IReadOnlyList<string> Columns,
    [property: Id(3)] string Slice, [property: Id(4)] int Neighbours,
    [property: Id(5)] int Buckets, [property: Id(6)] int OnlyBucket, [property: Id(7)] IReadOnlyList<SqlPartRows> Reads,
    [property: Id(8)] bool GivesResult)
{
    /// <summary>The question's <see cref="SqlQuestion.Inputs"/>, which are not serialized with it.</summary>
    [Id(9)]
    public byte[]? Inputs { get; init; }

    /// <summary>Set if the part writes its rows for a statement.</summary>
    [Id(10)]
    public PartWrite? Write { get; init; }

    /// <summary>The files that the part must find on its disk.</summary>
    [Id(11)]
    public LocalInputs? LocalInputs { get; init; }
}

/// <summary>The outcome of a query part: rows or an error.</summary>
/// <param name="Bytes">The length of each file of rows.</param>
/// <param name="Rows">The rows, if they are one small file.</param>
/// <param name="Error">The error message if the part failed.</param>
/// <param name="Lost">The silo that held this part's input, if the part failed because that silo was lost.</param>
/// <param name="Duration">How long it took.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.SqlPartAnswer")]
internal sealed record SqlPartAnswer(
    [property: Id(0)] IReadOnlyList<long> Bytes, [property: Id(1)] byte[]? Rows, [property: Id(2)] string? Error,
    [property: Id(3)] SiloAddress? Lost, [property: Id(4)] TimeSpan Duration);

/// <summary>Rows that a silo keeps for the query's next step.</summary>
/// <param name="Silo">The silo.</param>
/// <param name="Part">The part that produced them.</param>
/// <param name="Table">The table name under which they are read.</param>
/// <param name="Bytes">The length of each of their files: one with all rows, or one for each bucket.</param>
/// <param name="Rows">The inline rows of a small result.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.SqlPartRows")]
internal sealed record SqlPartRows(
    [property: Id(0)] SiloAddress Silo, [property: Id(1)] Guid Part, [property: Id(2)] string Table,
    [property: Id(3)] IReadOnlyList<long> Bytes, [property: Id(4)] byte[]? Rows);
