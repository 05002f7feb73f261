using System.Globalization;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Streams;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>Describes the copies of a stream, from its position and from what its sink has found.</summary>
internal static class MirrorStatus
{
    /// <summary>Beyond this and the time between commits, a query of a copy gets a warning.</summary>
    public static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(20);

    private const int MaxProblems = 3;

    public static bool IsDatabase(StreamPiece source) => source.Title.Split(' ') is [_, nameof(PostgresTables), ..];

    public static string? ProgressAt(LogPosition at, StreamPlan plan)
    {
        if (!at.IsCopied || at.Mirror?.Revision != plan.Revision)
            return "Beginning the snapshot.";

        var due = at.Mirror.Tables.Where(copy => copy is { NeedsSnapshot: true, Problem: null }).ToList();
        var others = due.Count > 1 ? string.Create(CultureInfo.InvariantCulture, $" Tables after it: {due.Count - 1}.") : "";
        return (due.Find(copy => copy.Phase == CopyPhase.Filling) ?? due.FirstOrDefault()) switch
        {
            null => at.TransactionProgress,
            { Phase: CopyPhase.Following } copy => $"Comparing {copy.Sources[^1]} with its copy.{others}",
            { Phase: CopyPhase.Waiting } copy => $"The snapshot of {copy.Sources[^1]} waits for the transactions that are open.{others}",
            var copy => string.Create(
                CultureInfo.InvariantCulture,
                $"Reading the snapshot of {copy.Sources[^1]}: {copy.Copied:N0} of about {Math.Max(copy.Copied, copy.Expected):N0} rows.")
                + others,
        };
    }

    /// <summary>
    /// Returns the plan that gives each copy that has stopped a new snapshot, and the <see cref="StreamStatus.HeldAt"/> that this ends.
    /// Returns null if none has stopped.
    /// </summary>
    public static (StreamPlan Next, DeadLetter Letter)? Skip(
        StreamPlan plan, StreamRecord record, IReadOnlyDictionary<string, string>? inSink)
    {
        var stopped = StateOf(plan, record, inSink) is { } state && state.Revision == plan.Revision ? state.Tables.Where(NeedsPerson) : [];
        if (!stopped.Any())
            return null;

        var mirror = MirrorPlan.Find(plan)!;
        var requests = stopped.Select(copy =>
            new SnapshotRequest(copy.Name, Guid.NewGuid(), copy.HasStoppedAtValue || mirror.RequestFor(copy.Name)?.SkipsRows == true));
        return (mirror.Requesting(requests).ToRevision(Guid.NewGuid()), LetterOf(stopped.First()));
    }

    /// <summary>Adds the copies, if there are any, to a stream's status.</summary>
    /// <param name="status">The status without them.</param>
    /// <param name="plan">The stream's plan.</param>
    /// <param name="record">Its record.</param>
    /// <param name="inSink">The problems that its sink has found.</param>
    /// <param name="now">The time, or null if the stream does not run.</param>
    public static StreamStatus Complete(
        StreamStatus status, StreamPlan plan, StreamRecord record, IReadOnlyDictionary<string, string>? inSink, DateTimeOffset? now)
    {
        if (StateOf(plan, record, inSink) is not { Tables: var tables } mirror)
            return status;

        var copies = tables.Where(copy => !copy.IsExcluded).Select(copy => new TableCopy
        {
            Table = copy.Name,
            Source = copy.Sources[^1],
            State = StateOf(copy),
            Message = copy.Problem ?? (copy.Phase == CopyPhase.Following ? copy.Warning : copy.Cause) ?? LeftOutNote(copy),
        }).ToList();

        // A new plan may have ended a problem.
        var isCurrent = mirror.Revision == plan.Revision;
        var stopped = copies.FindAll(copy => copy.State == TableCopyState.Stopped && isCurrent);
        var problems = stopped.Take(MaxProblems).Select(copy => MirroredTable.StoppedWarning(copy.Table, copy.Message!)).ToList();
        if (stopped.Count > MaxProblems)
            problems.Add($"These have stopped too: {string.Join(", ", stopped.Skip(MaxProblems).Select(copy => copy.Table))}.");

        var age = now - mirror.CaughtUpAt;
        var held = tables.Where(copy => NeedsPerson(copy) && isCurrent).Select(LetterOf);
        return status with
        {
            Copies = copies,
            Problem = status.Problem ?? (problems.Count == 0 ? null : string.Join(' ', problems)),
            IsProblemOfCopies = status.Problem is null && problems.Count > 0,
            HeldAt = status.HeldAt ?? held.FirstOrDefault(),
            Lag = age > MaxLag + (plan.Interval ?? default) ? age.Value : Min(status.Lag, age),
            Warnings = (string[])[.. status.Warnings, .. tables.Select(WarningOf).OfType<string>(), .. Limit(tables.Count)],
        };

        static TimeSpan Min(TimeSpan lag, TimeSpan? age) => age < lag ? age.Value : lag;
    }

    private static bool NeedsPerson(MirroredTable copy) => copy.Phase == CopyPhase.Stopped;

    private static string? LeftOutNote(MirroredTable copy) =>
        copy.LeftOut is [_, ..] columns ? $"It leaves out {string.Join(", ", columns.Select(column => column.Name))}." : null;

    private static DeadLetter LetterOf(MirroredTable copy) => new("a copy that has stopped", copy.Name, copy.Problem!);

    private static MirrorState? StateOf(StreamPlan plan, StreamRecord record, IReadOnlyDictionary<string, string>? inSink)
    {
        var position = record.Parts.GetValueOrDefault(new AssignedPart(0, "changes", null).Key)?.Position;
        var mirror = plan.Of(PieceKind.Source).ToList() is [var only] && IsDatabase(only) ? LogPosition.Parse(position).Mirror : null;
        return mirror is null ? null : mirror with { Tables = [.. mirror.Tables.Select(WithProblemInSink)] };

        MirroredTable WithProblemInSink(MirroredTable copy) =>
            copy.Phase == CopyPhase.Following && inSink?.GetValueOrDefault(copy.Name) is { } problem ? copy.Stopped(problem) : copy;
    }

    private static TableCopyState StateOf(MirroredTable copy) => copy switch
    {
        { IsUnfit: true, WasComplete: false } => TableCopyState.LeftOut,
        { Problem: not null } => TableCopyState.Stopped,
        { Phase: CopyPhase.Following } => TableCopyState.Following,
        _ => TableCopyState.Filling,
    };

    private static string? WarningOf(MirroredTable copy) => copy switch
    {
        { IsUnfit: true, WasComplete: false } => $"The stream leaves out {copy.Sources[^1]}. {copy.Problem}",
        { Phase: CopyPhase.Following, LacksRows: true } => copy.Warning,
        { Sources: [var first, .., var last] } => $"The copy {copy.Name} follows {last}, which was renamed from {first}.",
        _ => null,
    };

    private static string[] Limit(int tables) => tables < MirrorPlan.MaxTables
        ? []
        : [$"The stream has its limit of {MirrorPlan.MaxTables} tables, and leaves out new ones. Copy them with another stream."];
}
