using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Sql.Splitting;
using Cluster.Streams;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>Turns the changes of a feed's tables into events, and moves the position past them.</summary>
/// <remarks>If <c>isAtomic</c>, the first snapshot also begins by clearing each table, and a batch is never cut.</remarks>
internal sealed class FeedEvents<T>(FollowedTable<T>[] tables, LogPosition start, bool isAtomic)
{
    private const string Retyped = "The row type or the rules for reading it have changed, and some rows did not fit, or no longer do.";

    /// <summary>Keeps the lists of one step off the large object heap.</summary>
    private const int ChangesPerStep = 1000;

    /// <summary>The events before <see cref="At"/> that no batch has yet.</summary>
    private List<RowChange<T>> _events = [];
    private Queue<ChangeCut> _cuts = [];
    private string _form = "";

    public FollowedTable<T>[] Tables => tables;

    public bool IsAtomic => isAtomic;

    public string Names { get; } = string.Join(", ", tables.Select(table => table.Name));

    /// <summary>A snapshot that has emitted no row starts over.</summary>
    public LogPosition At { get; set; } =
        start is { IsCopied: false, Key: null } ? new() { MustClear = start.MustClear || isAtomic, Time = start.Time } : start;

    /// <summary>The reason why the log cannot continue from the emitted rows, or null.</summary>
    public string? Gap { get; set; }

    /// <summary>What the last call of <see cref="ApplyAsync"/> took from the tables.</summary>
    public BorrowedInputs Borrowed { get; private set; } = new();

    public string Behind => At.IsCopied ? $"PostgreSQL is decoding its log for {Names}." : $"Reading the snapshot of {Names}.";

    /// <summary>Commit times are not quite in commit order, and clocks can be set back.</summary>
    public DateTime Latest(DateTime other) => other > At.Time ? other : At.Time;

    public async Task PrepareAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        foreach (var table in tables)
            await table.PrepareAsync(connection, cancellationToken);

        _form = string.Concat(tables.Select(table => table.Form));
        if (At.RejectedBy is { } form && form != _form)
            Gap ??= Retyped;
    }

    public void Clear(int table) => _events.Add(new(ChangeKind.Clear, default, tables[table].Heading, At.Time));

    public ChangeBatch<T> TakeBatch(string? waiting)
    {
        var batch = new ChangeBatch<T>(_events, At.Write(), waiting) { Cuts = _cuts };
        (_events, _cuts) = ([], []);
        return batch;
    }

    /// <summary>
    /// Moves the position past changes, up to a gap. A row counts as absent if it does not fit, or if the snapshot has yet to reach it. So
    /// an update may become an insert or a delete.
    /// </summary>
    public async Task<List<ChangeBatch<T>>> ApplyAsync(
        NpgsqlConnection connection, IEnumerable<LoggedChange> read, CancellationToken cancellationToken)
    {
        (var batches, Borrowed) = (new List<ChangeBatch<T>>(), new());
        foreach (var some in read.Chunk(ChangesPerStep).TakeWhile(_ => Gap is null))
        {
            if (!await TryCompleteAsync(connection, some, cancellationToken))
                break;

            var changes = some.Select(Arrange).TakeWhile(_ => Gap is null).ToList();
            Apply(changes, await ParseAsync(connection, changes, cancellationToken), batches);
        }

        return [.. batches, TakeBatch(Behind)];
    }

    /// <summary>Computes the generated columns, or sets <see cref="Gap"/>.</summary>
    private async Task<bool> TryCompleteAsync(NpgsqlConnection connection, LoggedChange[] changes, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var table in tables.Where(table => table.Catalog.ReadsGenerated))
                await table.CompleteAsync(connection, changes, Borrowed, cancellationToken);
        }
        catch (GenerationException e)
        {
            Gap = e.Message;
        }

        return Gap is null;
    }

    private void Apply(List<LoggedChange> changes, Dictionary<string?[], (T? Row, string? Error)> rows, List<ChangeBatch<T>> batches)
    {
        foreach (var change in changes)
        {
            var (before, after, isCopy) = (Find(change.Before), Find(change.After), change.Relations is null);
            var cannotRetract = before.Error is not null && At.RejectedBy is null;
            var isNewKey = after.Exists && !before.Exists;
            if (cannotRetract || (isNewKey && LacksValues(change)))
            {
                // With an error, an earlier build emitted the row, and this build cannot retract it.
                Gap = before.Error is not null ? Retyped : "A row with a large value got another key while the snapshot was interrupted.";
                break;
            }

            if (!isAtomic && (isCopy || change.Lsn != At.Lsn))
                _cuts.Enqueue(new(_events.Count, At.Write));

            var table = tables[change.Table];
            var next = isCopy ? At with { Table = change.Table, Key = table.KeyOf(change.After!), Copied = At.Copied + 1 } : At with
            {
                Lsn = change.Lsn,
                Steps = change.Steps,
                Last = new(change.Lsn, change.Time),
                Time = At.IsCopied ? Latest(change.Time) : At.Time,
            };
            if (after.Error is { } error && (isCopy || (At.Lsn, At.Steps) != (next.Lsn, next.Steps - 1)))
            {
                next = next with { RejectedBy = _form };
                var past = isCopy ? next : next with { Steps = next.Steps - 1 };
                batches.AddRange(TakeBatch(Behind), new([], past.Write(), Behind, table.LetterOf(change.After!, error)));
            }

            At = next;
            var kind = !before.Exists ? ChangeKind.Insert : after.Exists ? ChangeKind.Update : ChangeKind.Delete;
            if (before.Exists || after.Exists)
                _events.Add(new(kind, before.Row, after.Row, At.Time));
            else if (change.IsTruncation)
                TablesOf(change).ForEach(Clear);
        }

        (bool Exists, T? Row, string? Error) Find(string?[]? text) =>
            text is not null && rows.TryGetValue(text, out var found) ? (found.Error is null, found.Row, found.Error) : default;

        static bool LacksValues(LoggedChange change) => change.Before is not null && change.After!.Contains(ChangeLog.Unchanged);
    }

    private async Task<Dictionary<string?[], (T? Row, string? Error)>> ParseAsync(
        NpgsqlConnection connection, List<LoggedChange> changes, CancellationToken cancellationToken)
    {
        var parsed = new Dictionary<string?[], (T? Row, string? Error)>(2 * changes.Count, ReferenceEqualityComparer.Instance);
        var lastKey = changes is [{ Relations: not null }, ..] ? At.Key : null;
        foreach (var some in changes.GroupBy(change => change.Table).Where(some => lastKey is null || some.Key <= At.Table))
        {
            var rows = some.Select(change => change.Before).Concat(some.Select(change => change.After)).OfType<string?[]>().ToList();
            if (lastKey is not null && some.Key == At.Table)
            {
                var casts = Array.ConvertAll(tables[some.Key].Catalog.Keys, key => key.Cast);
                rows = await TableScan.UpToAsync(connection, casts, rows, lastKey, cancellationToken);
            }

            foreach (var (text, row) in rows.Zip(await tables[some.Key].ParseAsync(connection, rows, cancellationToken)))
                parsed[text] = row;
        }

        return parsed;
    }

    private List<int> TablesOf(LoggedChange change) =>
        [.. Enumerable.Range(0, tables.Length).Where(table => tables[table].Catalog.Leaves.Overlaps(change.Relations!))];

    private int TableOf(uint relation)
    {
        var table = tables.Length - 1;
        while (table >= 0 && !tables[table].Catalog.Leaves.Contains(relation))
            table--;

        return table;
    }

    /// <summary>Assigns a change of the log to its table, or sets <see cref="Gap"/>.</summary>
    private LoggedChange Arrange(LoggedChange change)
    {
        if (change.Relations is not { } relations)
            return change;

        if ((relations is [var only] ? TableOf(only) : relations.Min(TableOf)) is not (>= 0 and var number))
            Gap = "The log has changes of a table that is not a partition of this one.";
        else if (change.IsTruncation)
            Gap = TablesOf(change).TrueForAll(i => tables[i].Catalog.Leaves.IsSubsetOf(relations)) ? null : "A partition was truncated.";
        else if (tables[number].Arrange(change) is { } arranged)
            return arranged with { Table = number };
        else if (tables[number].NeedsOldRows)
            Gap = "A change was logged without REPLICA IDENTITY FULL, or without a column that the stream reads.";
        else
            Gap = "A change was logged without its primary key, or with other columns than the stream reads.";

        return change;
    }
}
