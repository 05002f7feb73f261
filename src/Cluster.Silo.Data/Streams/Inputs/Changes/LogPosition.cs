using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Silo.Streams.Mirrors;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>
/// How far a table's changes have been read. Applying them gives the table as of <see cref="Lsn"/> and <see cref="Steps"/>; during the
/// snapshot, only its rows up to <see cref="Key"/>.
/// </summary>
internal sealed record LogPosition
{
    /// <summary>The transactions whose commit records begin before this address have been read.</summary>
    public ulong Lsn { get; init; }

    /// <summary>
    /// The progress in the transaction that commits at <see cref="Lsn"/>. Each change has two steps: its bad event, if any, and its event.
    /// </summary>
    public long Steps { get; init; }

    /// <summary>Results wait until this address is reached. See <see cref="BorrowedInputs"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong HeldUntil { get; init; }

    /// <summary>Whether the snapshot is complete.</summary>
    public bool IsCopied { get; init; }

    /// <summary>The primary key of the last row of an incomplete snapshot.</summary>
    public string[]? Key { get; init; }

    /// <summary>The number of the table that <see cref="Key"/> belongs to. The tables before it are complete.</summary>
    public int Table { get; init; }

    /// <summary>How many rows the snapshot has emitted.</summary>
    public long Copied { get; init; }

    /// <summary>The server's estimate of the snapshot's rows.</summary>
    public long Expected { get; init; }

    /// <summary>Whether the rows of an earlier snapshot have yet to be cleared.</summary>
    public bool MustClear { get; init; }

    /// <summary>The last transaction that changed the table. Before the first, the snapshot's address without a time.</summary>
    public LoggedCommit Last { get; init; }

    /// <summary>Whether a partition was found unlogged. That no longer shows when it is logged again.</summary>
    public bool WasUnlogged { get; init; }

    /// <summary>A hash of the row type that rows of the table did not fit; null if all rows did.</summary>
    public string? RejectedBy { get; init; }

    public DateTime Time { get; init; } = new(0, DateTimeKind.Utc);

    /// <summary>Null until the snapshot begins.</summary>
    public CatalogMark? Mark { get; init; }

    /// <summary>The marks of the tables after the first.</summary>
    public CatalogMark[] OtherMarks { get; init; } = [];

    /// <summary>For plain copies, the state of each table. The snapshot and the marks above are then not used.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public MirrorState? Mirror { get; init; }

    [JsonIgnore]
    public string? TransactionProgress => Steps > 0 ? FormattableString.Invariant($"Within a transaction, after {Steps / 2:N0} changes.")
        : IsPartial ? "Reading on, because a generated column needs a later change."
        : null;

    /// <summary>Whether the changes up to here may give rows that the source never had together.</summary>
    [JsonIgnore]
    public bool IsPartial => Steps > 0 || Lsn < HeldUntil;

    public static LogPosition Parse(string? text) => string.IsNullOrEmpty(text) ? new() : JsonSerializer.Deserialize<LogPosition>(text)!;

    public CatalogMark MarkOf(int table) => table == 0 ? Mark! : OtherMarks[table - 1];

    public LogPosition With(CatalogMark[] marks) => this with { Mark = marks[0], OtherMarks = marks[1..] };

    public string Write() => JsonSerializer.Serialize(this);
}

/// <summary>A commit record. Its time distinguishes it from a record that a restored server writes at the same address.</summary>
internal readonly record struct LoggedCommit(ulong Lsn, DateTime? Time);

/// <summary>Shows the statements that change a table's rows without logging them.</summary>
/// <param name="Shape">A hash of the table's number, and the numbers, names and types of the columns that are read.</param>
/// <param name="Publication">Changes whenever the publication does; null if it is missing or incomplete.</param>
/// <param name="Columns">A hash of the transactions that last altered those columns.</param>
/// <param name="Files">A hash of the file numbers, which change when the table is rewritten.</param>
/// <param name="Partitions">Each partition, with the transaction that attached it.</param>
/// <param name="Labels">A hash of each enum label and each composite type that the columns use.</param>
internal sealed record CatalogMark(string Shape, string? Publication, string Columns, string Files, string[] Partitions, int[] Labels);
