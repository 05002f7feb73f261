using System.Globalization;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Tables;
using Cluster.Streams;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>
/// Warns a query, or fails it, if a table is not up to date with the sources that a stream follows for it. The table's log names its
/// streams, and each version of a plain copy has its own warning.
/// </summary>
internal sealed class CopyWarnings(StreamFinder finder, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <inheritdoc cref="Silo.Sql.INamedTables.ReadTableAsync"/>
    public async Task<(TableSnapshot Table, string? Warning)> ReadAsync(
        string name, bool allowsStale, Func<Task<TableSnapshot>> read, CancellationToken cancellationToken)
    {
        TableSnapshot table = null!;
        var warning = await Staleness.CheckAsync(
            name, allowsStale, async () => await FindAsync(name, table = await read(), cancellationToken), time, cancellationToken);

        // Only its stream knows whether a keyed table is complete, and it may have become so after that version.
        var mayBeKeyed = CopyOwners.HadOwner(table) && !CopyOwners.IsCopy(table);
        return (mayBeKeyed ? await read() : table, warning);
    }

    /// <summary>Whether a version's own warning means that its rows are wrong. A user has chosen to skip those that did not fit.</summary>
    private static bool IsWrong(string name, string? own) =>
        own is not null && !MirrorPlan.IsSame(own, new MirroredTable(name, [], CopyPhase.Following) { LacksRows = true }.Warning!);

    private async Task<Staleness?> FindAsync(string name, TableSnapshot table, CancellationToken cancellationToken)
    {
        var own = table.State.Setting(CopyHeading.WarningSetting) is { Length: > 0 } text ? text : null;
        foreach (var stream in CopyOwners.StreamsOf(table))
        {
            try
            {
                if (await FindAsync(name, table, own, stream, cancellationToken).WaitAsync(Timeout, time, cancellationToken) is { } found)
                    return found;
            }
            catch (Exception e) when (e is TimeoutException or OrleansException)
            {
                return new(
                    IsWrong(name, own) ? StalenessKind.Filling : StalenessKind.Behind,
                    own ?? $"The table {name} may be out of date, because its stream {stream.Key} does not answer.");
            }
        }

        return null;
    }

    private async Task<Staleness?> FindAsync(
        string name, TableSnapshot table, string? own, IGrouping<string, Guid> lives, CancellationToken cancellationToken)
    {
        if (await finder.LocateAsync(lives.Key, cancellationToken) is not { Plan: var plan } stream || !lives.Contains(plan.Life))
            return null;

        var (isKeyed, followsDatabase) = (CopyOwners.HasKeyedTable(plan, name), plan.Of(PieceKind.Source).Any(MirrorStatus.IsDatabase));
        var isRemoved = own is null && table.State.Setting(CopyHeading.Setting) is "";
        var isWatched = isKeyed || (followsDatabase && !isRemoved);
        if (!isWatched || await finder.StatusAsync(plan.Name, cancellationToken) is not { } status)
            return null;

        // The status lists a copy that was just added only after the next epoch. Such a copy has no layout yet.
        var copy = status.Copies.FirstOrDefault(copy => MirrorPlan.IsSame(copy.Table, name));
        var isRenamed = copy is null && status.Copies.Count > 0 && table.State.Setting(CopyHeading.Setting) is { Length: > 0 };
        if (isRenamed)
            return Behind($"The table {name} was a copy under another name, and the stream {plan.Name} no longer updates it.");

        if (isKeyed ? stream.HasFault || stream.IsFilling : stream.HasFault && CopyOwners.IsCopy(table))
            return Staleness.Of($"The table {name}", stream, status);

        if (copy is { State: TableCopyState.Stopped })
            return new(StalenessKind.Blocked, MirroredTable.StoppedWarning(name, copy.Message!));

        var ofStream = status switch
        {
            { Problem: { } problem, IsProblemOfCopies: false } =>
                $"The table {name} may be out of date, because its stream {plan.Name} has a problem: {problem}",
            { State: not StreamState.Running } => $"The table {name} may be out of date, because its stream {plan.Name} is stopped.",
            _ when own is not null || !followsDatabase => null,
            _ when status.Lag > MirrorStatus.MaxLag + (plan.Interval ?? default) =>
                string.Create(CultureInfo.InvariantCulture, $"The table {name} is {status.Lag.TotalSeconds:N0} seconds behind PostgreSQL."),
            { Progress: { } progress, Copies.Count: 0 } => $"The table {name} does not show what its stream is still reading. {progress}",
            _ => null,
        };
        var reason = $"{own} {ofStream}".Trim();
        if (!IsWrong(name, own))
            return reason is "" ? null : Behind(reason);

        var isFilling = status.State == StreamState.Running && copy?.State != TableCopyState.LeftOut;
        return new(isFilling ? StalenessKind.Filling : StalenessKind.Blocked, reason);

        static Staleness Behind(string reason) => new(StalenessKind.Behind, reason);
    }
}
