using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Streams.Sql.Rows;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using static System.FormattableString;

namespace Cluster.Silo.Streams.Sql;

/// <summary>The output of the partial step for a batch of events.</summary>
/// <param name="Bytes">Partial rows, or JSON lines if the query has no final step.</param>
/// <param name="Filtered">How many of the events it filtered out.</param>
/// <param name="Time">Their highest event time, in ticks; null without windows.</param>
/// <param name="Waiting">The block of those that wait for a row of a joined table, or null.</param>
internal sealed record PartialBlock(byte[] Bytes, long Filtered, long? Time, byte[]? Waiting);

/// <summary>Runs the steps of a SQL stream. It has no state of its own, so any step can run again, on any silo.</summary>
internal sealed class ContinuousQuery(SqlSettings settings, SqlSource source, ContinuousPlan plan, bool hasSink, ScriptWorkers workers)
{
    /// <summary>How far an event's time may be ahead of the silo's clock, in ticks.</summary>
    public const long Ahead = TimeSpan.TicksPerDay;

    private const long MaxMergedBytes = 256 << 20;
    private const int MaxSegments = 16;
    private const string Parts = ContinuousPlan.PartsTable, End = $"\"{ContinuousPlan.WindowEnd}\"";

    private static readonly long MaxStateBytes = Math.Min(128 << 20, MemoryShares.Current.StreamState);
    private static readonly long MaxWaitingBytes = MaxStateBytes / 2;
    private readonly KeptRows _kept = new(settings, hasSink);
    private readonly WaitingEvents _waiting = new();
    private readonly KeyShuffle _shuffle = new(plan, workers);
    private readonly string _result = ResultLines.Select(plan.Final ?? plan.Partial, plan.Columns);
    private readonly WeakReference<Tuple<byte[], ViewRows, long>?> _lastView = new(null);

    /// <summary>
    /// Whether the rows that the sink has for a key can be computed again. A sum of doubles may round differently the second time.
    /// </summary>
    private readonly bool _isByKeys = plan.StateKeys.Count > 0 && !plan.PartialColumns.Any(
        column => new SqlType(column.Type).Leaves("").Any(leaf => leaf.Leaf.Text is "FLOAT" or "DOUBLE"));

    /// <summary>Null if DuckDB needs the whole events.</summary>
    private NamedColumns? _named = NamedColumns.Of(source.Columns, $"{plan.Partial} {plan.Used} {plan.Windows?.Time}");

    /// <summary>By default, a block can travel in one message.</summary>
    public long MaxBlockBytes { get; init; } = 16 << 20;

    /// <summary>The tables that the steps join, or null to use the plan's copies.</summary>
    public CurrentTables? Joined { get; init; }

    /// <summary>The query of <see cref="UnmatchedEvents"/>, or null.</summary>
    public string? Unmatched { get; init; }

    /// <summary>The copies that must stay as they are, because the plan cannot keep events for later rows; or null.</summary>
    public KeyedCopies? Fixed { get; init; }

    /// <summary>The joined tables, if the final step reads any.</summary>
    private CurrentTables? JoinedAtEnd =>
        plan.Tables.Any(table => table.IsReadBy(plan.Final)) ? Joined : null;

    /// <summary>Changes with the tables that the final step reads.</summary>
    private long TablesStamp => JoinedAtEnd?.Last.Stamp ?? plan.Refreshes;

    /// <summary>Whether the home silo compares the whole result with the sink's. Otherwise each silo compares its own rows.</summary>
    private bool HasPublishedAtHome => !_isByKeys && plan.Spread?.Finish is not null;

    /// <summary>Runs the partial step over some JSON lines.</summary>
    /// <exception cref="SqlFailedException">It failed.</exception>
    public async Task<PartialBlock> ReadAsync(ReadOnlyMemory<byte> lines, int count, long now, CancellationToken cancellationToken)
    {
        // The events have been read, so a row that was committed before one of them was written is in the copies.
        await UpdateAsync(Joined, cancellationToken);
        await ThrowIfOutdatedAsync(cancellationToken);
        return await StepAsync(lines, count, now, MaxBlockBytes, cancellationToken);
    }

    /// <summary>Notices, while no event arrives, that a joined table is gone, has other types, or has changed though it must not.</summary>
    public async Task WatchTablesAsync(CancellationToken cancellationToken)
    {
        await (Joined?.UpdateIfDueAsync(cancellationToken) ?? Task.CompletedTask);
        await ThrowIfOutdatedAsync(cancellationToken);
    }

    /// <inheritdoc cref="ISqlMerger.HasNewTables"/>
    public bool HasNewTables(SqlSegment[] state)
    {
        var joined = Array.FindAll(state, one => one.Kind == SegmentKind.Waiting || IsJoinedResult(one));
        if (joined.Length == 0)
            return false;

        // Reads and merges report the errors of the tables.
        _ = Joined!.UpdateAsync(CancellationToken.None).ContinueWith(update => update.Exception, TaskScheduler.Default);
        return Joined.Last.Stamp is { } stamp
            && Array.Exists(joined, one => IsJoinedResult(one) ? one.Time != stamp : _waiting.IsDue(one, stamp));

        bool IsJoinedResult(SqlSegment segment) => segment.Kind == SegmentKind.Published && JoinedAtEnd is not null;
    }

    /// <exception cref="ClusterException">A step failed, or the state is too large.</exception>
    public async Task<MergedEpoch> MergeAsync(SqlEpoch epoch, CancellationToken cancellationToken)
    {
        var state = epoch.State.ToLookup(segment => segment.Kind == SegmentKind.Waiting);
        var blocks = epoch.Blocks.ToLookup(WaitingEvents.IsBlock);
        List<SqlSegment> waiting = Unmatched is null ? [] : [.. state[true], .. blocks[true].Select(_waiting.SegmentOf)];
        var (matched, late) = (new List<byte[]>(), 0L);
        var maySend = epoch.Shuffle is not { } shuffle || shuffle.Senders.Contains(shuffle.Exchange.Index);
        if (waiting.Count > 0 && maySend && await Joined!.TryUpdateAsync(cancellationToken) is { } stamp)
        {
            (waiting, matched) = await _waiting.RetryAsync(
                waiting, stamp, events => StepAsync(events.Bytes, (int)events.Rows, epoch.Now, MaxMergedBytes, cancellationToken));
            late = waiting.Where(HasMissedItsWindows).Sum(events => events.Rows);
            waiting.RemoveAll(HasMissedItsWindows);
        }

        if (waiting.Sum(events => (long)events.Bytes.Length) > MaxWaitingBytes)
        {
            throw new MemoryExceededException(
                $"More than {MaxWaitingBytes >> 20} MiB of its events have no match in {KeyedCopies.NamesOf(plan.Tables)}. "
                + $"Add their rows, and run ALTER STREAM {settings.Stream} START. "
                + $"If the query is meant to drop them, first run ALTER STREAM {settings.Stream} SET (wait_for_rows = false).");
        }

        var merged = await MergeRowsAsync(
            epoch with { State = [.. state[false]], Blocks = [.. matched, .. blocks[false]] }, cancellationToken);
        return merged with { State = [.. merged.State, .. _waiting.Compact(waiting)], Late = merged.Late + late };

        bool HasMissedItsWindows(SqlSegment events) => plan.Windows?.Size is { } size && events.Time + size.Ticks <= epoch.Closed;
    }

    /// <summary>A silo's rows of the view. If they have no columns, they are a share for <see cref="FinishViewAsync"/>.</summary>
    /// <exception cref="ClusterException">The final step failed, or the rows are too many.</exception>
    public async Task<ViewRows> ViewAsync(byte[] snapshot, CancellationToken cancellationToken)
    {
        if (snapshot.Length == 0)
            return ViewOf([]);

        await UpdateAsync(JoinedAtEnd, cancellationToken);
        var stamp = TablesStamp;
        if (!_lastView.TryGetTarget(out var last) || last.Item3 != stamp || !last.Item1.AsSpan().SequenceEqual(snapshot))
        {
            var state = SqlSegment.Read(snapshot, []);
            if (state.Contains(SqlSegment.Spread) && KeyShuffle.HashOf(plan) is null)
                throw SqlState.PlanCannotSpread(settings.Stream);

            var published = Array.Find(state, segment => segment.Kind == SegmentKind.Published)?.Bytes;
            var isShare = published is null && plan.Spread?.Share is not null && state.Contains(SqlSegment.Spread);
            var changing = published ?? (plan.Final is null ? [] : await FinalAsync(PartialsOf(state), isShare, cancellationToken));
            var kept = ResultLines.Join(_kept.Read(state));
            var rows = isShare
                ? new ViewRows("", SqlSegment.Write([new(SegmentKind.Kept, kept), new(SegmentKind.Block, changing)], []))
                : ViewOf([kept, changing]);
            _lastView.SetTarget(last = Tuple.Create(snapshot, rows, stamp));
        }

        ViewRows.ThrowIfTooLarge(settings.Stream, last.Item2.Lines.Length);
        return last.Item2;
    }

    /// <summary>Combines the shares of all silos into the view's rows.</summary>
    public async Task<ViewRows> FinishViewAsync(IEnumerable<ViewRows> shares, CancellationToken cancellationToken)
    {
        await UpdateAsync(JoinedAtEnd, cancellationToken);
        var all = shares.SelectMany(share => SqlSegment.Read(share.Lines, [])).ToLookup(segment => segment.Kind, segment => segment.Bytes);
        return ViewOf([.. all[SegmentKind.Kept], await FinishAsync(all[SegmentKind.Block], cancellationToken)]);
    }

    private static Task UpdateAsync(CurrentTables? tables, CancellationToken stop) => tables?.UpdateAsync(stop) ?? Task.CompletedTask;

    private static SqlSegment[] PartialsOf(SqlSegment[] state) => Array.FindAll(state, segment => segment.Kind == SegmentKind.Partial);

    private static long MicrosOf(long ticks) => (ticks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerMicrosecond;

    private static long TicksOf(long micros) => (Math.Max(micros, MicrosOf(0)) * TimeSpan.TicksPerMicrosecond) + DateTime.UnixEpoch.Ticks;

    /// <summary>
    /// How many of the oldest segments an epoch leaves as they are. All are combined once the later ones outweigh the first, so that an
    /// epoch costs, on average, in proportion to its own rows. They are also combined once they exceed the limit together.
    /// </summary>
    private static int Untouched(SqlSegment[] state, long added)
    {
        var count = state.Length;
        if (count is 0 or > MaxSegments
            || added + state.Sum(segment => (long)segment.Bytes.Length) >= Math.Min(2L * state[0].Bytes.Length, MaxStateBytes))
        {
            return 0;
        }

        if (count < MaxSegments)
            return count;

        while (count > 1 && (count == MaxSegments || state[count - 1].Bytes.Length <= 2 * added))
            added += state[--count].Bytes.Length;

        return count;
    }

    private async Task ThrowIfOutdatedAsync(CancellationToken stop)
    {
        if (Fixed is not null && await Fixed.FindChangeAsync([], stop) is { } problem)
            throw new OutdatedPlanException(problem);
    }

    private async Task<PartialBlock> StepAsync(
        ReadOnlyMemory<byte> lines, int count, long now, long maxBytes, CancellationToken cancellationToken)
    {
        // The script may get newer tables, which only causes another attempt for the events without a match.
        var stamp = Joined?.Last.Stamp ?? 0;
        if (_named is { } named)
        {
            try
            {
                using var file = named.Cut(lines.Span, count);
                var narrow = Script(maxBytes, plan.Partial + plan.Used);
                narrow.View(ContinuousPlan.SourceTable, named.Select(() => narrow.Input(file.Complete()), count));
                return await PartialAsync(narrow, lines, stamp, count, now, cancellationToken);
            }
            catch (SqlFailedException e) when (e.Message.Contains(NamedColumns.Unnamed, StringComparison.Ordinal))
            {
                _named = null;
            }
        }

        var script = Script(maxBytes, plan.Partial + plan.Used);
        var events = $"FROM read_json('{script.Input(lines)}', format = 'newline_delimited', records = true, hive_partitioning = false, "
            + $"compression = 'uncompressed', columns = {source.ReadJsonColumns})";
        Action<string, string> define = (plan.Used, plan.Windows, Unmatched) is (null, null, null) ? script.View : script.Table;
        define(ContinuousPlan.SourceTable, events);
        return await PartialAsync(script, lines, stamp, count, now, cancellationToken);
    }

    private async Task<MergedEpoch> MergeRowsAsync(SqlEpoch epoch, CancellationToken cancellationToken)
    {
        if (plan.Final is null)
            return Append(epoch, [], ResultLines.Join(epoch.Blocks), epoch.Now);

        try
        {
            var mayEmit = plan.Windows is null ? hasSink : epoch.Watermark != epoch.Closed;
            await UpdateAsync(mayEmit ? JoinedAtEnd : null, cancellationToken);
        }
        catch (ClusterException) when (plan.Windows is null && Joined!.Last.Stamp is not null)
        {
            // Failed epochs would end the stream. Its reads report the error, and a later epoch corrects the sink.
        }

        if (epoch.Shuffle is not { } shuffle)
            return await MergeOwnAsync(epoch, cancellationToken);

        var moving = shuffle.MovesState ? PartialsOf(epoch.State) : [];
        var own = await _shuffle.RunAsync(
            shuffle, moving.Concat(epoch.Blocks.Select(block => new SqlSegment(SegmentKind.Block, block))), cancellationToken);
        var state = Array.FindAll(epoch.State, segment => !moving.Contains(segment));
        if (own.Contains(SegmentKind.Partial))
        {
            var script = Script(MaxMergedBytes, "");
            Define(script, Parts, own[SegmentKind.Partial]);
            state = [.. await CombineAsync(script, cancellationToken), .. state];
        }

        var merged = await MergeOwnAsync(epoch with { State = state, Blocks = [.. own[SegmentKind.Block]] }, cancellationToken);
        if (!hasSink || plan.Windows is not null || HasPublishedAtHome)
            return merged;

        // A row that leaves one silo's result and enters another's has not changed.
        byte[][] changes = [ResultLines.Write(merged.Removed), ResultLines.Write(merged.Added)];
        var all = (await shuffle.Exchange.GatherAsync(changes, cancellationToken)).Chunk(changes.Length).ToList();
        var (removed, added) = ResultLines.Difference(
            ResultLines.Join(all.Select(silo => silo[0])), ResultLines.Join(all.Select(silo => silo[1])));
        return merged with { Removed = removed, Added = added };
    }

    /// <summary>Completes and runs a script that has defined the source's rows.</summary>
    private async Task<PartialBlock> PartialAsync(
        SqlScript script, ReadOnlyMemory<byte> lines, long stamp, int count, long now, CancellationToken cancellationToken)
    {
        var time = plan.Windows is null ? null : script.Number(Invariant($"""
            SELECT max(CASE WHEN t IS NULL THEN error('The event has no time')
                WHEN t > {MicrosOf(now + Ahead)} THEN error('The event''s time is more than a day in the future') ELSE t END)
            FROM (SELECT {plan.Windows.Time} AS t FROM "{ContinuousPlan.SourceTable}")
            """));
        var used = plan.Used is null ? null : script.Number(plan.Used);
        var rows = plan.Final is null ? script.Lines(_result) : script.Rows(plan.Partial);
        var unmatched = Unmatched is null ? null : script.Lines(Unmatched);
        await workers.RunAsync(script, cancellationToken);
        long? latest = time?.Number is { } micros ? TicksOf(micros) : null;
        var waiting = unmatched is null ? null : WaitingEvents.BlockOf(lines.Span, unmatched.Bytes, stamp, latest ?? 0);
        return new PartialBlock(rows.Bytes, count - used?.Number ?? 0, latest, waiting);
    }

    /// <summary>Merges the blocks of the silo's own keys.</summary>
    private async Task<MergedEpoch> MergeOwnAsync(SqlEpoch epoch, CancellationToken cancellationToken)
    {
        var before = PartialsOf(epoch.State);
        var (state, late) = epoch.Blocks.Count == 0 ? (before, 0) : await AddAsync(before, epoch, cancellationToken);
        if (plan.Windows is not null)
        {
            var (open, closed) = await CloseWindowsAsync(state, epoch, cancellationToken);
            return Append(epoch, open, await GatherAsync(epoch.Shuffle, closed, cancellationToken), epoch.Watermark) with { Late = late };
        }

        if (!hasSink)
            return new MergedEpoch(state, [], []);

        var published = Array.Find(epoch.State, segment => segment.Kind == SegmentKind.Published);
        var stamp = TablesStamp;
        var hasSameTables = published?.Time == stamp;
        var shared = HasPublishedAtHome ? epoch.Shuffle : null;
        var keepsResult = hasSameTables && shared is null && epoch.Shuffle?.MovesState != true;
        if (epoch.Blocks.Count == 0 && (_isByKeys || keepsResult))
            return new MergedEpoch(epoch.State, [], []);

        var (old, current) = _isByKeys
            ? await TouchedRowsAsync(before, epoch.Blocks, cancellationToken)
            : (published?.Bytes ?? [], await FinalAsync(state, isShare: shared is not null, cancellationToken));
        current = await GatherAsync(shared, current, cancellationToken);
        var (removed, added) = ResultLines.Difference(old, current);
        published = published is null || !hasSameTables || removed.Count + added.Count > 0
            ? new SqlSegment(SegmentKind.Published, current, Time: stamp)
            : published;
        return new MergedEpoch(_isByKeys ? state : [.. state, published], removed, added);
    }

    /// <summary>Combines the output of each silo's last step into result lines. In a shuffle, only the home silo gets any.</summary>
    private async Task<byte[]> GatherAsync(SqlShuffle? shuffle, byte[] own, CancellationToken cancellationToken)
    {
        if (shuffle is null)
            return own;

        var all = await shuffle.Exchange.GatherAsync(own.Length > 0 ? [own] : [], cancellationToken);
        return all.Count == 0 || plan.Spread?.Finish is null ? ResultLines.Join(all) : await FinishAsync(all, cancellationToken);
    }

    private ViewRows ViewOf(byte[][] lines) => new(ResultLines.Describe(plan.Columns), ResultLines.Join(lines));

    private MergedEpoch Append(SqlEpoch epoch, SqlSegment[] partials, byte[] lines, long now) =>
        new([.. partials, .. _kept.Add(epoch.State, lines, now)], [], hasSink ? ResultLines.Split(lines) : []);

    private async Task<(SqlSegment[] State, long Late)> AddAsync(SqlSegment[] state, SqlEpoch epoch, CancellationToken cancellationToken)
    {
        var untouched = Untouched(state, epoch.Blocks.Sum(block => (long)block.Length));
        var script = Script(MaxMergedBytes, "");
        Define(script, "cluster all", state[untouched..].Select(segment => segment.Bytes).Concat(epoch.Blocks));
        var isOpen = plan.Windows is null ? "true" : Invariant($"{End} > {MicrosOf(epoch.Closed)}");
        var late = plan.Windows is null
            ? null
            : script.Number($"SELECT sum(\"{ContinuousPlan.WindowRows}\") FROM \"cluster all\" WHERE ({isOpen}) IS NOT TRUE");
        script.View(Parts, $"FROM \"cluster all\" WHERE {isOpen}");
        return ([.. state[..untouched], .. await CombineAsync(script, cancellationToken)], late?.Number ?? 0);
    }

    private async Task<(SqlSegment[] Open, byte[] Closed)> CloseWindowsAsync(
        SqlSegment[] state, SqlEpoch epoch, CancellationToken cancellationToken)
    {
        var watermark = MicrosOf(epoch.Watermark);
        if (Array.TrueForAll(state, segment => segment.Time > watermark))
            return (state, []);

        var script = Script(MaxMergedBytes, _result);
        Define(script, "cluster all", state.Select(segment => segment.Bytes));
        script.View(Parts, Invariant($"FROM \"cluster all\" WHERE {End} <= {watermark}"));
        var closed = epoch.Shuffle is not null && plan.Spread?.Share is { } share ? script.Rows(share) : script.Lines(_result);
        script.View(Parts, Invariant($"FROM \"cluster all\" WHERE {End} > {watermark}"));
        var open = await CombineAsync(script, cancellationToken);
        return (open, closed.Bytes);
    }

    /// <summary>Completes and runs a script that has defined the partial rows. Returns them as one segment, or none.</summary>
    private async Task<SqlSegment[]> CombineAsync(SqlScript script, CancellationToken cancellationToken)
    {
        var rows = script.Rows(plan.Combine ?? $"FROM \"{Parts}\"");
        script.Files("cluster combined", [rows.Step.Name]);
        var count = script.Number("SELECT count(*) FROM \"cluster combined\"");
        var firstEnd = plan.Windows is null ? null : script.Number($"SELECT min({End}) FROM \"cluster combined\"");
        await workers.RunAsync(script, cancellationToken);
        if (rows.Bytes.Length > MaxStateBytes)
        {
            throw new MemoryExceededException($"Its state has more than {MaxStateBytes >> 20} MiB on one silo. "
                + (KeyShuffle.HashOf(plan) is null ? "Group" : $"Add silos and run ALTER STREAM {settings.Stream} START. Or group")
                + " by fewer keys, or use windows with a lateness, which leave the state when they close.");
        }

        return count.Number > 0 ? [new(SegmentKind.Partial, rows.Bytes, count.Number.Value, firstEnd?.Number ?? long.MaxValue)] : [];
    }

    /// <summary>The result's rows for the keys of some blocks, before and after these are added.</summary>
    private async Task<(byte[] Before, byte[] After)> TouchedRowsAsync(
        SqlSegment[] state, IReadOnlyList<byte[]> blocks, CancellationToken cancellationToken)
    {
        var script = Script(MaxMergedBytes, _result);
        Define(script, "cluster old", state.Select(segment => segment.Bytes));
        Define(script, "cluster new", blocks);
        var same = plan.StateKeys.Select(SqlText.Identifier).Select(key => $"a.{key} IS NOT DISTINCT FROM b.{key}");
        script.Table("cluster touched", $"FROM \"cluster old\" a SEMI JOIN \"cluster new\" b ON {string.Join(" AND ", same)}");
        script.View(Parts, "FROM \"cluster touched\"");
        var before = script.Lines(_result);
        script.View(Parts, "FROM \"cluster touched\" UNION ALL FROM \"cluster new\"");
        var after = script.Lines(_result);
        await workers.RunAsync(script, cancellationToken);
        return (before.Bytes, after.Bytes);
    }

    private async Task<byte[]> FinalAsync(SqlSegment[] state, bool isShare, CancellationToken cancellationToken)
    {
        var script = Script(MaxMergedBytes, _result);
        Define(script, Parts, state.Select(segment => segment.Bytes));
        var rows = isShare ? script.Rows(plan.Spread!.Share!) : script.Lines(_result);
        await workers.RunAsync(script, cancellationToken);
        return rows.Bytes;
    }

    private async Task<byte[]> FinishAsync(IEnumerable<byte[]> shares, CancellationToken cancellationToken)
    {
        var script = Script(MaxMergedBytes, _result);
        Define(script, Parts, shares);
        var rows = script.Lines(ResultLines.Select(plan.Spread!.Finish!, plan.Columns));
        await workers.RunAsync(script, cancellationToken);
        return rows.Bytes;
    }

    /// <summary>Begins a script with the joined tables that some queries name.</summary>
    private SqlScript Script(long maxBytes, string queries)
    {
        var script = new SqlScript(maxBytes);
        foreach (var table in (Joined?.Last.Tables ?? plan.Tables).Where(table => queries.Contains(table.Name, StringComparison.Ordinal)))
            script.Files(table.Name, [script.Input(table.Rows)]);

        return script;
    }

    /// <summary>Defines a table of partial rows.</summary>
    private void Define(SqlScript script, string name, IEnumerable<byte[]> files)
    {
        if (files.Select(file => script.Input(file)).ToList() is { Count: > 0 } names)
        {
            script.Files(name, names);
            return;
        }

        var columns = plan.PartialColumns.Select(column => $"CAST(NULL AS {column.Type}) AS {SqlText.Identifier(column.Name)}");
        script.View(name, $"SELECT {string.Join(", ", columns)} LIMIT 0");
    }
}
