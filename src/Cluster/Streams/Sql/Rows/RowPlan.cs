using System.Text.Json.Serialization;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// A query as steps that pass changed rows to each other. A row is <see cref="TextValues"/>: its time in Unix microseconds or NULL, and
/// then its columns. Streams store these records.
/// </summary>
/// <param name="Tables">The inputs of the steps, and lastly the result, whose only column is a JSON object.</param>
/// <param name="Steps">Each comes after those that fill its inputs.</param>
/// <param name="Sources">One for each input of the operator.</param>
internal sealed record RowPlan(RowTablePlan[] Tables, RowStep[] Steps, RowSource[] Sources)
{
    /// <summary>The remedy if a stream keeps too much for the rows that its tables may gain.</summary>
    public const string WithoutWaiting =
        "To join each event only with the rows that a table has at that time, create the stream WITH (wait_for_rows = false).";

    /// <summary>The result's columns, as <see cref="ViewRows.Columns"/> has them.</summary>
    public string Columns { get; init; } = "";

    /// <summary>Whether a result row is final at once. Otherwise it is final when it expires, if it does.</summary>
    public bool IsAppendOnly { get; init; }

    /// <summary>The names and documents of the copies of tables that the steps read.</summary>
    public Dictionary<string, string> Copies { get; init; } = [];

    /// <summary>Where the copies come from, which only the silo reads. Null without copies, and in the plans that 0.5.0 stored.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Origins { get; init; }

    [JsonIgnore]
    public int Result => Tables.Length - 1;

    [JsonIgnore]
    public bool Changes => !IsAppendOnly && Tables[^1].Expiry == RowExpiry.Never;

    [JsonIgnore]
    public bool ReadsClock => Array.Exists(Steps, step => step.Kind == RowStepKind.Clock);
}

/// <summary>The input of a step.</summary>
/// <param name="Keys">The number of values in a key.</param>
/// <param name="Columns">The number of columns.</param>
/// <param name="Select">
/// The select list that gives the tag and the columns their types and names, from the strings c0, c1 and so on.
/// </param>
/// <param name="Expiry">When rows leave. A join drops single rows, and other steps drop whole keys.</param>
internal sealed record RowTablePlan(int Keys, int Columns, string Select, RowExpiry Expiry = RowExpiry.Never)
{
    /// <summary>Whether a row's hash is its key, which spreads rows that have none over the silos.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsKeyedByRow { get; init; }
}

internal enum RowExpiry
{
    Never,

    /// <summary>The watermark has passed the row's time, so no change can reach the row.</summary>
    Watermark,

    /// <summary>KEEP has elapsed. The row's results stay.</summary>
    Forget,

    /// <summary>KEEP has elapsed. The row's results are retracted.</summary>
    Retract,
}

/// <summary>
/// A query over some rows of its inputs. Each input row has a tag, which its results carry along, so one run serves many keys.
/// </summary>
/// <param name="Kind">Which rows the query gets, and what the tag means.</param>
/// <param name="Inputs">The numbers of its tables.</param>
/// <param name="Output">The table that gets its rows.</param>
/// <param name="Query">Gives the lines that <see cref="StepLines"/> reads.</param>
internal sealed record RowStep(RowStepKind Kind, int[] Inputs, int Output = 0, string Query = "")
{
    public JoinSides Outer { get; init; }

    /// <summary>Whether the step also runs without rows when the stream begins, as a count without groups must.</summary>
    public bool RunsAtStart { get; init; }

    /// <summary>Whether a change affects only results at its time or later. A tag is then followed by the earliest such time.</summary>
    public bool IsOrdered { get; init; }

    /// <summary>Whether its input never loses a row, even if other steps of the plan retract rows.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAppendOnly { get; init; }
}

internal enum RowStepKind
{
    /// <summary>Gets the changes, tagged with their counts. It keeps nothing.</summary>
    Map,

    /// <summary>Gets the changes, tagged with their counts, and its own earlier rows for their keys. It keeps only its own rows.</summary>
    Sum,

    /// <summary>Gets all rows of the touched keys, tagged by key. It keeps its results, as a second run may round differently.</summary>
    Recompute,

    /// <summary>Gets the rows of each <see cref="JoinCase"/>, tagged with its signed number.</summary>
    Join,

    /// <summary>Has no query. It passes on each row while the clock is at or after the row's first column, and before its time.</summary>
    Clock,

    /// <summary>Gets new events, and kept ones if a joined table has changed, each with its own tag. Keeps the unmatched.</summary>
    Lookup,
}

/// <summary>A source of a <see cref="RowPlan"/>.</summary>
/// <param name="Tables">For a database, the table that gets the changes of each of its tables. A view has one.</param>
/// <param name="Reading">For events, the plan of the step that runs while they are read. It tags rows with their event time.</param>
internal sealed record RowSource(int[] Tables, string? Reading = null);
