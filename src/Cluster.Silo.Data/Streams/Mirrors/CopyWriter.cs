using System.Diagnostics.CodeAnalysis;
using Cluster.Formats;
using Cluster.Silo.Sql;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Mirrors.Refills;
using Cluster.Silo.Streams.Mirrors.Selection;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Tables;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>Commits the epochs of one copy. If the table cannot take them, only this copy stops, until its next snapshot.</summary>
internal sealed class CopyWriter(
    string name, MirrorOutput sink, StreamOutput output, KeyedTables keyed, TableCatalog catalog, DeltaTables tables, QueryRunner queries,
    CopyOwners owners) : IAsyncDisposable
{
    /// <summary>Each commit of an epoch before its last has its own version, so that a repeated epoch skips it.</summary>
    private const long StepsPerEpoch = 1 << 20;

    private readonly string _application = KeyedTables.ApplicationOf(output);
    private TableUpkeep _upkeep = keyed.NewUpkeep();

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
        if (steps is [{ Clears: true, Heading.Phase: CopyPhase.Removed }])
        {
            await DropAsync(epoch, stop);
            return;
        }

        if (steps is [{ Clears: true, Heading: { } first }, ..] && await catalog.FindAsync(name, stop) is null)
        {
            await keyed.CreateAsync(name, CopyHeading.SchemaOf(first.Columns, []), deletionVectors: false, stop);
            await keyed.ClaimAsync(name, output, $"{epoch}", MirroredTable.FirstWarning(name), stop);
        }

        var table = await ReadAsync(stop);
        if (table?.ProgressOf(_application) >= epoch || await HasRivalAsync(table, stop) || !CanTake(table, steps))
            return;

        if (steps is [{ Clears: true }, ..] && sink.DeletionVectors)
            await keyed.CreateAsync(name, table.Schema, deletionVectors: true, stop);

        if (await CommitAsync(epoch, steps is [] ? [new(null, [])] : steps, isPartial, stop) is { } halted)
            await keyed.PublishAsync(name, new(_application, epoch), run => HaltAsync(halted, run, stop), stop);

        var write = await keyed.FindAsync(name, stop);
        table = await tables.ReadAsync(write.Location, null, stop);
        Problem = CopyHeading.Parse(table.State.Setting(CopyHeading.Setting))?.Problem;
        if (!StagedFiles.ExistIn(table))
            _upkeep.Start(write, table);
    }

    public ValueTask DisposeAsync() => _upkeep.DisposeAsync();

    private async Task<TableSnapshot?> ReadAsync(CancellationToken stop) =>
        await catalog.FindAsync(name, stop) is { Location: { } location } ? await tables.ReadAsync(location, null, stop) : null;

    private bool IsClaimed([NotNullWhen(true)] TableSnapshot? table) =>
        table is not null && CopyOwners.StreamsOf(table).Any(lives => lives.Contains(output.Life));

    private async Task<bool> HasRivalAsync(TableSnapshot? table, CancellationToken stop)
    {
        var refusal = table is null ? null : await owners.FindRivalAsync(name, table, output.Life, stop);
        Problem = refusal is null ? Problem : $"{refusal} {Remedy}";
        return refusal is not null;
    }

    /// <summary>Drops the table only if it is this stream's copy. Without a table, a repeated epoch finishes deleting the files.</summary>
    private async Task DropAsync(long epoch, CancellationToken stop)
    {
        var entry = await catalog.FindAsync(name, stop);
        var table = entry?.Location is { } location ? await tables.ReadAsync(location, null, stop) : null;
        var isCopy = IsClaimed(table) && table.State.Setting(CopyHeading.Setting) is not "" && CopyOrigin.Fits(table, sink, name);
        isCopy = isCopy && !await HasRivalAsync(table, stop);
        Problem = null;
        if (entry is not null && (!isCopy || table!.ProgressOf(_application) >= epoch))
            return;

        await _upkeep.DisposeAsync();
        _upkeep = keyed.NewUpkeep();
        await catalog.DropAsync(name, isView: false, $"{_application}-{epoch}-{name}", stop, now =>
        {
            if (now.Location != entry?.Location)
                throw new TableException($"Another table has just taken the name {name}, and is not dropped.");
        });
    }

    /// <summary>Checks that the table is this stream's copy, and that there is something to commit.</summary>
    private bool CanTake([NotNullWhen(true)] TableSnapshot? table, List<CopyStep> steps)
    {
        var streams = table?.State.Transactions.Keys.Where(id => id.StartsWith("cluster-stream-", StringComparison.Ordinal)).ToList() ?? [];
        var isClaimed = IsClaimed(table);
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

    /// <summary>Returns the heading of a copy that cannot follow its source, or null.</summary>
    private async Task<CopyHeading?> CommitAsync(long epoch, List<CopyStep> steps, bool isPartial, CancellationToken stop)
    {
        var isAwaited = false;
        try
        {
            foreach (var (number, step) in steps.Index())
            {
                isAwaited = step.Heading?.Checksum?.Id is not null;
                var isLast = number == steps.Count - 1;
                TransactionAction version =
                    isLast ? new(_application, epoch) : new($"{_application}-step", (epoch * StepsPerEpoch) + number);
                await keyed.PublishAsync(name, version, run => ApplyAsync(step, run, isPartial || !isLast, stop), stop);
            }

            return null;
        }
        catch (CopyStoppedException e)
        {
            return isAwaited
                ? new([], 0) { Phase = CopyPhase.Waiting, Warning = MirroredTable.OutdatedWarning(name, e.Message) }
                : Stopped(e.Message);
        }
        catch (TableException)
        {
            if (await ReadAsync(stop) is { } table && await StagedFiles.HasLostAsync(table, stop))
                return Stopped($"Files of an unfinished version of {name} are gone, as after a vacuum or a restore.");

            throw;
        }
    }

    private CopyHeading Stopped(string reason)
    {
        var problem = $"{reason} {Remedy}";
        return new([], 0) { Phase = CopyPhase.Stopped, Problem = problem, Warning = MirroredTable.StoppedWarning(name, problem) };
    }

    private async Task HaltAsync(CopyHeading heading, ChangeRun run, CancellationToken stop)
    {
        await ApplyAsync(new(heading, []), run, stages: false, stop);
        if (heading.Phase == CopyPhase.Waiting)
            run.Edit.Configure(CopyVerdicts.Setting, CopyVerdicts.Differs);
    }

    private async Task ApplyAsync(CopyStep step, ChangeRun run, bool stages, CancellationToken stop)
    {
        await new CopyChange(keyed, queries, step, run).ApplyAsync(stages, stop);
        if (step.Clears)
            run.Edit.Configure(CopyOrigin.Setting, CopyOrigin.Of(sink, name));

        if (step.Clears || step.Heading?.Checksum is not null)
            run.Edit.Configure(CopyVerdicts.Setting, $"{step.Heading?.Checksum?.Id}");
    }
}
