using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Sql.Statements;

/// <summary>Runs the statements that add, remove or refresh single copies. Each revises the plan, which the stream then follows.</summary>
internal sealed class MirrorStatements(MirrorPreparation preparation, StreamFinder finder, IGrainFactory grains)
{
    public async Task<string> RunAsync(StreamOrder order, StreamPlan stream, StatementAttempt attempt, CancellationToken stop)
    {
        var plan = MirrorPlan.Find(stream)
            ?? throw new SqlFailedException($"The stream {stream.Name} keeps no plain copies, so its tables cannot be changed one by one.");
        var present = await CopiesOfAsync(plan, stop);
        var (next, message) = order switch
        {
            AddCopies add => await AddAsync(plan, present, add, attempt, stop),
            RemoveCopies remove => Remove(plan, Find(plan, [.. present.Select(copy => copy.Table), .. plan.Output.Removed], remove.Tables)),
            _ => Refresh(plan, Find(plan, [.. present.Select(copy => copy.Table)], ((RefreshTables)order).Tables), attempt),
        };
        await attempt.WaitForPermitAsync(isIdempotent: true, stop);
        var (grain, revised) = (grains.GetGrain<IStreamGrain>(stream.Name), next.ToRevision(attempt.Id));
        return await finder.RepeatAsync(() => grain.ReviseAsync(stream.Revision, revised, stop), stop)
            ? message
            : throw new SqlFailedException($"Another statement changed or dropped the stream {stream.Name} at the same time. Try again.");
    }

    /// <summary>An empty list means all copies. A name may lack the prefix.</summary>
    private static List<string> Find(MirrorPlan plan, List<string> copies, string[] given) => given is [] ? copies :
    [
        .. given.Select(name => copies.Find(copy => MirrorPlan.IsSame(copy, name))
            ?? copies.Find(copy => MirrorPlan.IsSame(copy, plan.Output.Prefix + name))
            ?? throw new SqlFailedException(
                $"The stream {plan.Stream.Name} has no copy {name}. It has {string.Join(", ", copies.Except(plan.Output.Removed))}.")),
    ];

    private static (MirrorPlan, string) Remove(MirrorPlan plan, List<string> tables) =>
        (plan.Removing(tables), $"The stream {plan.Stream.Name} no longer updates {string.Join(", ", tables)}. The rows stay.");

    private static (MirrorPlan, string) Refresh(MirrorPlan plan, List<string> tables, StatementAttempt attempt) => (
        plan.Requesting(tables.Select(table => new SnapshotRequest(table, attempt.Order.Id))),
        $"The stream {plan.Stream.Name} copies {string.Join(", ", tables)} again. Queries get the earlier rows until that is complete.");

    /// <summary>The status lacks what a statement has just changed.</summary>
    private async Task<List<TableCopy>> CopiesOfAsync(MirrorPlan plan, CancellationToken stop)
    {
        var listed = plan.Listed.Select(one => new TableCopy { Table = one.Name, Source = one.Table.Name, State = TableCopyState.Filling });
        return
        [
            .. ((await finder.StatusAsync(plan.Stream.Name, stop))?.Copies ?? [])
                .UnionBy(listed, copy => copy.Table, StringComparer.OrdinalIgnoreCase)
                .ExceptBy(plan.Output.Removed, copy => copy.Table, StringComparer.OrdinalIgnoreCase),
        ];
    }

    /// <summary>A table that the stream already copies in the same way needs no snapshot.</summary>
    private async Task<(MirrorPlan, string)> AddAsync(
        MirrorPlan plan, List<TableCopy> present, AddCopies add, StatementAttempt attempt, CancellationToken stop)
    {
        var given = add.Sources.Zip(add.CopiesWith(plan.Output.Prefix));
        var found = await StreamCreation.RefusingAsync(preparation.CheckAsync(plan, present, given, attempt, stop));
        found.Listed.RemoveAll(one => one.Table.Types is []
            && present.Exists(copy => MirrorPlan.IsSame(copy.Table, one.Name) && copy.Source == one.Table.Name));
        await attempt.WaitForPermitAsync(isIdempotent: true, stop);
        var next = await preparation.AddAsync(plan, present, found, attempt, stop);
        return (
            next.Requesting(found.Listed.Select(one => new SnapshotRequest(one.Name, attempt.Order.Id))),
            $"The stream {plan.Stream.Name} keeps {string.Join(", ", found.Fit.Select(one => one.Copy.Name).DefaultIfEmpty("its tables"))} "
                + "up to date.");
    }
}
