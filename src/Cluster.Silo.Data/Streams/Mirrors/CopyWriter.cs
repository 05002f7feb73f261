using System.Diagnostics.CodeAnalysis;
using Cluster.Formats;
using Cluster.Silo.Sql;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Tables;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>Commits the epochs of one copy. If the table cannot take them, only this copy stops, until its next snapshot.</summary>
internal sealed class CopyWriter(
    string name, MirrorOutput sink, StreamOutput output, KeyedTables keyed, TableCatalog catalog, DeltaTables tables, QueryRunner queries)
    : IAsyncDisposable
{
    /// <summary>Each commit of an epoch before its last has its own version, so that a repeated epoch skips it.</summary>
    private const long StepsPerEpoch = 1 << 20;

    private readonly string _application = KeyedTables.ApplicationOf(output);
    private readonly TableUpkeep _upkeep = keyed.NewUpkeep();

    public string? Problem { get; private set; }

    private string Remedy => MirroredTable.RefreshRemedy(output.Stream, name);

    /// <summary>Returns the last epoch that the table has, or 0.</summary>
    public async Task<long> LoadAsync(CancellationToken cancellationToken)
    {
        var table = await ReadAsync(cancellationToken);
        Problem = table?.ProgressOf(_application) is null ? null : CopyHeading.Parse(table.State.Setting(CopyHeading.Setting))?.Problem;
        return table?.ProgressOf(_application) ?? 0;
    }

    /// <summary>Readers see nothing of the changes while <paramref name="isPartial"/> says that a transaction continues.</summary>
    public async Task PublishAsync(long epoch, List<RowChange<DatabaseRow>> changes, bool isPartial, CancellationToken stop)
    {
        var steps = CopyStep.Split(changes);
        if (steps is [{ Clears: true, Heading: { } first }, ..] && await catalog.FindAsync(name, stop) is null)
        {
            await keyed.CreateAsync(name, CopyHeading.SchemaOf(first.Columns, []), deletionVectors: false, stop);
            await keyed.ClaimAsync(name, output, $"{epoch}", MirroredTable.FirstWarning(name), stop);
        }

        var table = await ReadAsync(stop);
        if (table?.ProgressOf(_application) >= epoch || !CanTake(table, steps))
            return;

        if (steps is [{ Clears: true }, ..] && sink.DeletionVectors)
            await keyed.CreateAsync(name, table.Schema, deletionVectors: true, stop);

        if (await CommitAsync(epoch, steps is [] ? [new(null, [])] : steps, isPartial, stop) is { } problem)
        {
            var stopped = new CopyHeading([], 0) { Phase = CopyPhase.Stopped, Problem = $"{problem} {Remedy}" };
            stopped = stopped with { Warning = MirroredTable.StoppedWarning(name, stopped.Problem) };
            await keyed.PublishAsync(name, new(_application, epoch), run => ApplyAsync(new(stopped, []), run, stages: false, stop), stop);
        }

        var write = await keyed.FindAsync(name, stop);
        table = await tables.ReadAsync(write.Location, null, stop);
        Problem = CopyHeading.Parse(table.State.Setting(CopyHeading.Setting))?.Problem;
        if (!StagedFiles.ExistIn(table))
            _upkeep.Start(write, table);
    }

    public ValueTask DisposeAsync() => _upkeep.DisposeAsync();

    private async Task<TableSnapshot?> ReadAsync(CancellationToken stop) =>
        await catalog.FindAsync(name, stop) is { Location: { } location } ? await tables.ReadAsync(location, null, stop) : null;

    /// <summary>Checks that the table is this stream's copy, and that there is something to commit.</summary>
    private bool CanTake([NotNullWhen(true)] TableSnapshot? table, List<CopyStep> steps)
    {
        var streams = table?.State.Transactions.Keys.Where(id => id.StartsWith("cluster-stream-", StringComparison.Ordinal)).ToList() ?? [];
        var isClaimed = streams.Exists(id => id.Contains($"-{output.Life:N}", StringComparison.Ordinal));
        var stored = isClaimed ? CopyHeading.Parse(table!.State.Setting(CopyHeading.Setting)) : null;
        var mayBeUsed = isClaimed || streams is [] || sink.Tables.Contains(name, StringComparer.OrdinalIgnoreCase);
        var isFree = mayBeUsed && table is { Files.Count: 0 };
        switch (steps)
        {
            case []:
                return stored is { Phase: CopyPhase.Following } && StagedFiles.ExistIn(table!);
            case [{ Heading.TakesChanges: false }]:
                Problem = null;
                return isClaimed && (stored is not null || isFree);
            case [{ Clears: true }, ..] when stored is null && !isFree:
                Problem = $"Another table or view has the name {name}. Drop it, or name the copy with ALTER STREAM {output.Stream} ADD "
                    + $"follow_postgres(...) AS name. {Remedy}";
                return false;
            case [{ Clears: true }, ..]:
                return table is not null;
            default:
                Problem = stored is null ? Problem ?? $"The table {name} was dropped, renamed or replaced here. {Remedy}" : stored.Problem;
                return stored is { TakesChanges: true };
        }
    }

    /// <summary>Returns why the copy cannot follow its source, or null.</summary>
    private async Task<string?> CommitAsync(long epoch, List<CopyStep> steps, bool isPartial, CancellationToken stop)
    {
        try
        {
            foreach (var (number, step) in steps.Index())
            {
                var isLast = number == steps.Count - 1;
                TransactionAction version =
                    isLast ? new(_application, epoch) : new($"{_application}-step", (epoch * StepsPerEpoch) + number);
                await keyed.PublishAsync(name, version, run => ApplyAsync(step, run, isPartial || !isLast, stop), stop);
            }

            return null;
        }
        catch (CopyStoppedException e)
        {
            return e.Message;
        }
        catch (TableException)
        {
            if (await ReadAsync(stop) is { } table && await StagedFiles.HasLostAsync(table, stop))
                return $"Files of an unfinished version of {name} are gone, as after a vacuum or a restore.";

            throw;
        }
    }

    private Task ApplyAsync(CopyStep step, ChangeRun run, bool stages, CancellationToken stop) =>
        new CopyChange(keyed, queries, step, run).ApplyAsync(stages, stop);
}
