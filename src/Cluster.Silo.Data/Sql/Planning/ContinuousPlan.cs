using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Planning;

/// <summary>
/// The steps that keep a query's result up to date as its source grows. Each is the text of one SELECT that reads no files. However the
/// input is cut, the final step over the partial rows of all pieces gives the result of the query over the whole input.
/// </summary>
internal sealed record ContinuousPlan
{
    /// <summary>The table of new rows. It has exactly the source's columns.</summary>
    public const string SourceTable = "cluster source";

    /// <summary>The table of partial rows.</summary>
    public const string PartsTable = WorkerRequest.StoredTable;

    /// <summary>With <see cref="Windows"/>, the partial column with the window's end in Unix microseconds; NULL without a time.</summary>
    public const string WindowEnd = "cluster window end";

    /// <summary>With <see cref="Windows"/>, the partial column whose sum is the number of input rows.</summary>
    public const string WindowRows = "cluster window rows";

    /// <summary>The result's columns. Their names are unique.</summary>
    public required IReadOnlyList<ResultColumn> Columns { get; init; }

    /// <summary>The columns that <see cref="Partial"/> and <see cref="Combine"/> give.</summary>
    public required IReadOnlyList<ResultColumn> PartialColumns { get; init; }

    /// <summary>Computes partial rows from <see cref="SourceTable"/>. Without a final step, these are new result rows.</summary>
    public required string Partial { get; init; }

    /// <summary>Compacts the partial rows in <see cref="PartsTable"/>. It may be skipped or repeated.</summary>
    public string? Combine { get; init; }

    /// <summary>Computes the result from <see cref="PartsTable"/>. Two runs may round or break ties differently.</summary>
    public string? Final { get; init; }

    /// <summary>The result columns that identify a row. Empty if there is at most one row; null if none are known.</summary>
    public IReadOnlyList<string>? Key { get; init; }

    /// <summary>Partial columns for each of whose values <see cref="Final"/> can run separately, with exactly repeatable rows.</summary>
    public IReadOnlyList<string> StateKeys { get; init; } = [];

    /// <summary>How the silos share the state. Null in the plans that 0.3.0 stored, and without a final step.</summary>
    public SpreadSteps? Spread { get; init; }

    /// <summary>Counts the rows of <see cref="SourceTable"/> that pass the first WHERE; null if all rows count as used.</summary>
    public string? Used { get; init; }

    /// <summary>Set if windows close. <see cref="Final"/> may then run over the partial rows of any set of whole windows.</summary>
    public ClosingWindows? Windows { get; init; }

    /// <summary>The other tables that <see cref="Partial"/> and <see cref="Final"/> read.</summary>
    public IReadOnlyList<JoinedTable> Tables { get; init; } = [];

    /// <summary>The folder of the relative paths in the queries of <see cref="Tables"/>.</summary>
    public string Folder { get; init; } = "";

    /// <summary>The number of times that <see cref="Tables"/> were refreshed.</summary>
    public long Refreshes { get; init; }

    /// <summary>Warnings for the stream's creator. They are not stored.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Whether a row of the result never changes or disappears.</summary>
    [JsonIgnore]
    public bool IsAppendOnly => Final is null || Windows is not null;

    public static ContinuousPlan Read(byte[] bytes) => JsonSerializer.Deserialize<ContinuousPlan>(bytes)!;

    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this);
}

/// <summary>The watermark that closes a query's windows.</summary>
/// <param name="Time">An expression over the source's columns: the event time in Unix microseconds, or NULL.</param>
/// <param name="Lateness">How far an input's watermark lags its highest event time.</param>
/// <param name="Idle">After how long a silent input stops holding back the watermark; null for never.</param>
internal sealed record ClosingWindows(string Time, TimeSpan Lateness, TimeSpan? Idle)
{
    /// <summary>The length of a window. Null for a watermark without windows, and in the plans that 0.5.0 stored.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TimeSpan? Size { get; init; }
}

/// <summary>A copy of a table that a stream joins.</summary>
/// <param name="Name">Its name in the steps.</param>
/// <param name="Rows">The content of a <see cref="RowsFile"/>.</param>
internal sealed record JoinedTable(string Name, byte[] Rows)
{
    /// <summary>The query that gave the rows.</summary>
    public string Query { get; init; } = "";

    public IReadOnlyList<ResultColumn> Columns { get; init; } = [];

    /// <summary>The tables and files that the query reads, as the user named them.</summary>
    public IReadOnlyList<string> Origins { get; init; } = [];

    /// <summary>Whether a step's text names this copy. The quotes tell table 1 from table 10.</summary>
    public bool IsReadBy(string? step) => step?.Contains(SqlText.Identifier(Name), StringComparison.Ordinal) == true;
}
