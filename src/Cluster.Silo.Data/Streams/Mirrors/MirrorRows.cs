using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Mirrors.Refills;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Npgsql;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>Turns one batch of changes or of a snapshot's rows into events. A row that does not fit affects only its copy.</summary>
internal sealed class MirrorRows(MirrorEvents events, string waiting)
{
    private readonly Dictionary<(int Copy, LoggedRelation Shape), LoggedColumns?> _columns = [];
    private readonly Dictionary<int, TextRows> _encoders = [];
    private readonly Dictionary<int, Dictionary<string?[], string?[]>> _completed = [];
    private readonly List<ChangeBatch<DatabaseRow>> _batches = [];

    /// <summary>The keys in this batch that the incomplete snapshots have reached.</summary>
    private readonly HashSet<(int Copy, string Key)> _reached = [];

    public BorrowedInputs Borrowed { get; } = new();

    /// <summary>Moves the position past some changes. Returns the batches up to the last dead letter, if there is one.</summary>
    public async Task<List<ChangeBatch<DatabaseRow>>> FollowAsync(
        NpgsqlConnection connection, MirrorCatalog catalog, List<LoggedChange> changes, CancellationToken cancellationToken)
    {
        var copies = events.Tables.Index().Where(copy => copy.Item.TakesChanges).ToList();
        var routes = copies.SelectMany(copy => copy.Item.Shape!.Leaves, ValueTuple.Create)
            .ToLookup(route => route.Item2, route => route.Item1.Index);
        foreach (var (number, copy) in copies)
        {
            var own = changes.Where(change => !change.IsTruncation && routes[change.Relations![0]].Contains(number));
            if (catalog.Find(copy.Name).Table is { ReadsGenerated: true } table)
                await CompleteAsync(connection, number, table, own, cancellationToken);

            if (events.Tables[number].Phase == CopyPhase.Filling)
                await FindReachedAsync(connection, number, own, cancellationToken);
        }

        foreach (var change in changes)
        {
            var targets = change.IsTruncation ? change.Relations!.SelectMany(id => routes[id]).Distinct() : routes[change.Relations![0]];
            var next = events.At with
            {
                Lsn = change.Lsn,
                Steps = change.Steps,
                Last = new(change.Lsn, change.Time),
                Time = change.Time > events.At.Time ? change.Time : events.At.Time,
            };
            if (events.Plan.HasDeadLetters && !change.IsTruncation)
                SetAside(change, targets, next with { Steps = next.Steps - 1 });

            events.At = next;
            foreach (var number in targets)
            {
                if (events.Tables[number].TakesChanges)
                    Apply(number, change);
            }
        }

        return _batches;
    }

    /// <summary>Adds rows of a snapshot. Returns the batches up to the last dead letter, if there is one.</summary>
    public List<ChangeBatch<DatabaseRow>> Copy(int number, List<LoggedChange> rows)
    {
        var counted = 0;
        for (var i = 0; i < rows.Count && events.Tables[number].TakesChanges; i++)
        {
            var row = rows[i].After!;
            var values = Encode(number, row);
            events.AddRow(number, null, values);
            var isLetter = values is null && events.Plan.HasDeadLetters && events.Tables[number].TakesChanges;
            if (isLetter)
                _batches.Add(events.TakeBatch(waiting) with { Position = PositionBefore(i) });

            if (isLetter || i == rows.Count - 1)
                Advance(i + 1);

            if (isLetter)
                _batches.Add(new([], events.WritePosition(), waiting, LetterOf(number, row)));
        }

        return _batches;

        string PositionBefore(int index)
        {
            Advance(index);
            return events.WritePosition();
        }

        void Advance(int end)
        {
            if (end > counted && events.Tables[number].TakesChanges)
                events.Advance(number, rows[end - 1].After!, end - counted);

            counted = end;
        }
    }

    private static string KeyOf(string?[] row, int keys) => string.Join('\0', row[..keys]);

    /// <summary>Computes the generated columns. If that fails, a snapshot reads them instead.</summary>
    private async Task CompleteAsync(
        NpgsqlConnection connection, int number, ReplicatedTable table, IEnumerable<LoggedChange> changes, CancellationToken stop)
    {
        try
        {
            _completed[number] = await GeneratedValues.CompleteAsync(
                connection, table, changes, (change, row) => ColumnsOf(number, change)?.Arrange(row, table.Columns.Length), Borrowed,
                stop);
        }
        catch (GenerationException e)
        {
            events.Set(number, events.Tables[number].Outdated(e.Message));
        }
    }

    /// <summary>Returns a logged row as the values of the copy's first columns.</summary>
    private string?[]? Arrange(int number, LoggedChange change, string?[]? row, int count) =>
        row is not null && _completed.GetValueOrDefault(number)?.GetValueOrDefault(row) is { } complete
            ? complete[..count]
            : ColumnsOf(number, change)?.Arrange(row, count);

    private async Task FindReachedAsync(
        NpgsqlConnection connection, int number, IEnumerable<LoggedChange> changes, CancellationToken cancellationToken)
    {
        var (copy, shape) = (events.Tables[number], events.Tables[number].Shape!);
        var keys = changes.Where(change => ColumnsOf(number, change) is { } columns && (columns.HasKey || change.IsWhole))
            .SelectMany(change => new[] { change.Before, change.After }.Select(row => Arrange(number, change, row, shape.Keys)))
            .OfType<string?[]>().Where(key => !key.Contains(ChangeLog.Unchanged)).ToList();
        var casts = Array.ConvertAll(shape.Columns[..shape.Keys], key => key.Cast!);
        foreach (var key in keys.Count == 0 ? [] : await TableScan.UpToAsync(connection, casts, keys, copy.Key!, cancellationToken))
            _reached.Add((number, KeyOf(key, shape.Keys)));
    }

    private LoggedColumns? ColumnsOf(int number, LoggedChange change)
    {
        if (!_columns.TryGetValue((number, change.Shape), out var columns))
            columns = _columns[(number, change.Shape)] = LoggedColumns.Find(events.Tables[number], change.Shape, change.Lsn);

        return columns;
    }

    /// <summary>A row counts as absent while the snapshot has yet to reach it.</summary>
    private string?[]? IfReached(int number, string?[]? row) => events.Tables[number] is { Phase: CopyPhase.Filling, Shape.Keys: var keys }
        && row is not null && !_reached.Contains((number, KeyOf(row, keys))) ? null : row;

    /// <summary>The dead letter of a change comes one step before its events.</summary>
    private void SetAside(LoggedChange change, IEnumerable<int> targets, LogPosition past)
    {
        foreach (var number in targets.Where(number => events.Tables[number].TakesChanges))
        {
            var row = IfReached(number, Arrange(number, change, change.After, events.Tables[number].Shape!.Columns.Length));
            var isNew = (events.At.Lsn, events.At.Steps) != (past.Lsn, past.Steps);
            var letter = isNew && row is not null ? LetterOf(number, row) : null;
            if (letter is not null && PlainNumerics.TryWiden(events.Tables[number], row!) is null)
            {
                _batches.Add(events.TakeBatch(waiting));
                events.At = past;
                _batches.Add(new([], events.WritePosition(), waiting, letter));
            }
        }
    }

    private void Apply(int number, LoggedChange change)
    {
        var (copy, shape) = (events.Tables[number], events.Tables[number].Shape!);
        if (change.IsTruncation)
        {
            Truncate(number, change.Relations!);
            return;
        }

        var columns = ColumnsOf(number, change);
        var old = Arrange(number, change, change.Before, shape.Keys == 0 ? shape.Columns.Length : shape.Keys);
        var (before, after) = (IfReached(number, old), IfReached(number, Arrange(number, change, change.After, shape.Columns.Length)));
        var isIdentified = columns is not null && (change.IsWhole || columns.HasKey) && old?.Contains(ChangeLog.Unchanged) != true;

        // The log lacks a large value of a row that has moved into the part that was copied.
        var lacksValues = before is null && after?.Contains(ChangeLog.Unchanged) == true;
        if (!isIdentified || lacksValues)
        {
            events.Set(number, copy.Outdated($"The log has a change of {copy.Sources[^1]} that the copy cannot apply."));
            return;
        }

        if (columns!.IsGuess && copy.Doubt?.Columns.Length != shape.Columns.Length)
        {
            var reason = $"Rows of {copy.Sources[^1]} were changed between two changes of its columns.";
            events.Set(number, copy.Doubting(shape.Columns.Select(column => column.Number), reason));
        }

        var values = after is null ? null : Encode(number, after);
        if (events.Tables[number].TakesChanges)
            events.AddRow(number, before is null ? null : EncoderOf(number).TryEncode(before, out _), values);
    }

    private void Truncate(int number, uint[] relations)
    {
        var (copy, shape) = (events.Tables[number], events.Tables[number].Shape!);
        if (shape.Leaves.All(relations.Contains))
        {
            events.Clear(number, copy with { LacksRows = false, Comparison = null });
            return;
        }

        var conditions = shape.Relations.Where(relation => relation.IsLeaf && relations.Contains(relation.Id))
            .Select(partition => PartitionBounds.ConditionOf(shape, partition)).ToList();
        if (conditions.Contains(null))
            events.Set(number, copy.Outdated($"A partition of {copy.Sources[^1]} was truncated."));
        else
            events.Remove(number, string.Join(" OR ", conditions));
    }

    private TextRows EncoderOf(int number) => _encoders.GetValueOrDefault(number)
        ?? (_encoders[number] = new(events.Tables[number].Shape!.Columns.Select(column => column.NewConversion())));

    /// <summary>Returns null if a value does not fit. That stops the copy, unless it can widen or leave out the row.</summary>
    private byte[]? Encode(int number, string?[] row)
    {
        if (EncoderOf(number).TryEncode(row, out _) is { } values)
            return values;

        var (copy, stream) = (events.Tables[number], events.Plan.Stream.Name);
        if (PlainNumerics.TryWiden(copy, row) is { } widened)
        {
            events.Set(number, widened);
            return null;
        }

        if (events.Plan.HasDeadLetters || events.Plan.RequestFor(copy.Name) is { SkipsRows: true })
        {
            // A comparison would find the missing row.
            events.Set(number, copy.Doubt is null ? copy with { LacksRows = true } : copy.Outdated(copy.Doubt.Reason));
            return null;
        }

        var letter = LetterOf(number, row)!;
        var problem = $"A row does not fit ({letter.Place}). {letter.Error} Or correct the row, and run ALTER STREAM {stream} REFRESH "
            + $"{copy.Name}. ALTER STREAM {stream} SKIP copies the table without such rows.";
        events.Set(number, copy.Stopped(problem) with { HasStoppedAtValue = true });
        return null;
    }

    /// <summary>Returns null if the row fits.</summary>
    private DeadLetter? LetterOf(int number, string?[] row)
    {
        if (EncoderOf(number).TryEncode(row, out var misfit) is not null)
            return null;

        var (copy, shape) = (events.Tables[number], events.Tables[number].Shape!);
        var (name, type) = (shape.Columns[misfit].Name, shape.Columns[misfit].Type);
        var source = $"follow_postgres({SqlText.Quoted(events.Plan.Source.Database)}, {SqlText.Quoted(copy.Sources[^1])}, "
            + $"types = {{{SqlText.Identifier(name)}: 'VARCHAR'}})";
        var value = row[misfit]![..Math.Min(row[misfit]!.Length, 100)];
        return TableScan.LetterOf(
            copy.Sources[^1], Array.ConvertAll(shape.Columns, column => column.Name), shape.Keys, row,
            $"{TextRows.Misfit(name, type, value)} To give it another type, run ALTER STREAM {events.Plan.Stream.Name} ADD {source} "
                + $"AS {copy.Name}.");
    }
}
