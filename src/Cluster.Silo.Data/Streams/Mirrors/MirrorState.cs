using System.Text.Json.Serialization;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Mirrors.Refills;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>The part of a <see cref="LogPosition"/> that only plain copies have.</summary>
/// <param name="Tables">The state of each table.</param>
/// <param name="Revision">The revision of the plan that the tables follow.</param>
/// <param name="Publication">The publication's version since the first snapshot.</param>
/// <param name="CaughtUpAt">When the server last had no changes beyond the position.</param>
internal sealed record MirrorState(IReadOnlyList<MirroredTable> Tables, Guid Revision, string? Publication, DateTimeOffset? CaughtUpAt)
{
    /// <summary>The tables and columns that the stream has left out.</summary>
    public LeftOutName[] LeftOut { get; init; } = [];
}

/// <summary>The numbers are stored.</summary>
internal enum CopyPhase
{
    /// <summary>The copy has all rows as of the position.</summary>
    Following = 0,

    /// <summary>A hidden snapshot has the rows up to <see cref="MirroredTable.Key"/>, as of the position.</summary>
    Filling = 1,

    /// <summary>The copy gets a snapshot as soon as that is possible.</summary>
    Waiting = 2,

    /// <summary>The copy gets a snapshot when a person asks for it.</summary>
    Stopped = 3,

    Removed = 4,
}

/// <summary>The state of one copy.</summary>
/// <param name="Name">The copy's name.</param>
/// <param name="Sources">The names that its source has had. The copy follows the first that exists, and otherwise its table's ID.</param>
/// <param name="Phase">What the copy has.</param>
internal sealed record MirroredTable(string Name, string[] Sources, CopyPhase Phase)
{
    /// <summary>Whether one of the stream's schemas has the source. The copy is then dropped with it.</summary>
    public bool IsFound { get; init; }

    /// <summary>The last request for a snapshot that was accepted.</summary>
    public Guid Request { get; init; }

    public bool WasComplete { get; init; }

    /// <summary>The source's ID, or 0.</summary>
    public uint Id { get; init; }

    /// <summary>The ID of the source's membership in the publication, or 0. Another ID means that changes may have been left out.</summary>
    public uint Membership { get; init; }

    /// <summary>The source's definition when it was last seen, which may be later than the position.</summary>
    public SourceShape? Shape { get; init; }

    /// <summary>The earlier definitions that the log may still have, oldest first.</summary>
    public PastShape[] Past { get; init; } = [];

    /// <summary>Why the copy has stopped, or why its snapshot cannot begin.</summary>
    public string? Problem { get; init; }

    /// <summary>Whether the source must not be published, or is missing.</summary>
    public bool IsUnfit { get; init; }

    /// <summary>Whether a schema's table is unfit only because its key is left out. That is a choice, and needs no attention.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsExcluded { get; init; }

    public bool HasStoppedAtValue { get; init; }

    /// <summary>Whether rows were left out for their values.</summary>
    public bool LacksRows { get; init; }

    /// <summary>The key of the last row of an incomplete snapshot.</summary>
    public string[]? Key { get; init; }

    public long Copied { get; init; }

    /// <summary>The server's estimate of the source's rows.</summary>
    public long Expected { get; init; }

    /// <summary>Set if rows may have changed without being logged. The copy is then compared with its source.</summary>
    public Doubt? Doubt { get; init; }

    /// <summary>The last comparison, until its result is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public CopyChecksum? Comparison { get; init; }

    /// <summary>The change of the source for which the copy takes a new snapshot by itself, until that is complete.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Cause { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public SnapshotBudget Budget { get; init; }

    /// <summary>See <see cref="PlainNumerics"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public NumericRange[]? Ranges { get; init; }

    /// <summary>The columns that the log has, but <see cref="Shape"/> and the copy leave out. Null if there never was one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public SourceColumn[]? LeftOut { get; init; }

    /// <summary>The source's definition with the columns that are left out.</summary>
    [JsonIgnore]
    public SourceShape WholeShape => Shape! with { Columns = [.. Shape.Columns, .. LeftOut ?? []] };

    [JsonIgnore]
    public bool TakesChanges => Phase is CopyPhase.Following or CopyPhase.Filling;

    /// <summary>Whether a release before 0.6.0 took the last snapshot. Each later one spends some of the budget.</summary>
    [JsonIgnore]
    public bool PredatesBudget => Budget == default;

    [JsonIgnore]
    public bool NeedsPublishing => !IsUnfit && Phase != CopyPhase.Removed;

    [JsonIgnore]
    public bool NeedsSnapshot => Phase switch
    {
        CopyPhase.Following => Doubt is not null,
        CopyPhase.Filling => true,
        _ => Phase == CopyPhase.Waiting && !IsUnfit,
    };

    /// <summary>The text that a query of the copy gets.</summary>
    [JsonIgnore]
    public string? Warning => this switch
    {
        { Phase: CopyPhase.Removed } => null,
        { Problem: { } problem } => StoppedWarning(Name, problem),
        { Phase: not CopyPhase.Following, WasComplete: true } => OutdatedWarning(Name, Cause),
        { Phase: not CopyPhase.Following } => FirstWarning(Name),
        { Doubt: { } doubt } => $"The copy {Name} may differ from its source, until the stream has compared them. {doubt.Reason}",
        { LacksRows: true } => $"The copy {Name} lacks rows with values that its columns cannot hold.",
        _ => null,
    };

    public static string FirstWarning(string name) => $"The copy {name} lacks rows until its first snapshot is complete.";

    public static string OutdatedWarning(string name, string? cause) =>
        $"The copy {name} is out of date until its new snapshot is complete. {cause}".TrimEnd();

    public static string StoppedWarning(string name, string problem) => $"The copy {name} does not follow PostgreSQL. {problem}";

    public static string RefreshRemedy(string stream, string name) => $"To copy it again, run ALTER STREAM {stream} REFRESH {name}.";

    /// <summary>Gives up the rows that were copied. Readers keep the last complete version.</summary>
    public MirroredTable Waiting(string? problem = null) => new(Name, Sources, CopyPhase.Waiting)
    {
        IsFound = IsFound,
        Request = Request,
        WasComplete = WasComplete,
        Id = Id,
        Membership = Membership,
        Shape = Shape,
        Expected = Expected,
        Problem = problem,
        Cause = Cause,
        Budget = Budget,
        Ranges = Ranges,
        LeftOut = LeftOut,
    };

    /// <summary>Gives up rows that no longer equal the source's. A new snapshot begins as soon as the budget allows.</summary>
    public MirroredTable Outdated(string cause) => Waiting() with { Cause = cause };

    public MirroredTable Stopped(string problem) => Waiting(problem) with { Phase = CopyPhase.Stopped };

    /// <summary>Schedules a comparison of the key and some columns. A copy that lacks rows cannot be compared.</summary>
    public MirroredTable Doubting(IEnumerable<int> columns, string reason)
    {
        var reasons = Doubt?.Reason.Contains(reason, StringComparison.Ordinal) == true ? Doubt.Reason : $"{Doubt?.Reason} {reason}".Trim();
        return LacksRows ? Outdated(reason) : this with { Doubt = new([.. columns.Union(Doubt?.Columns ?? [])], reasons) };
    }
}

/// <summary>The numbers of the columns whose values may have changed without being logged, and sentences that say why.</summary>
internal sealed record Doubt(int[] Columns, string Reason);

/// <summary>A definition that no transaction has used that commits after the address <paramref name="Until"/>.</summary>
internal sealed record PastShape(SourceShape Shape, ulong Until);
