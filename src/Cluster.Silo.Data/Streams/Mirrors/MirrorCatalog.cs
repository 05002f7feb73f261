using System.Text.Json;
using Cluster.Formats;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Silo.Streams.Mirrors.Refills;
using Cluster.Silo.Streams.Mirrors.Selection;
using Npgsql;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>Keeps the state of each copy in step with the plan and with PostgreSQL's catalog.</summary>
internal sealed class MirrorCatalog(MirrorEvents events, TimeProvider time)
{
    /// <summary>For each source, the members of a <see cref="Stamp"/>. Its hash covers the versions of its rows in the catalog.</summary>
    private const string FindStamps = """
        WITH RECURSIVE roots AS (
          SELECT n, coalesce((SELECT to_regclass(name)::oid FROM jsonb_array_elements_text(names::jsonb) name
            WHERE to_regclass(name) IS NOT NULL LIMIT 1), id) AS root
          FROM unnest($1::text[], $2::oid[]) WITH ORDINALITY u (names, id, n)),
        tree (n, id, link) AS (
          SELECT n, root, '' FROM roots UNION ALL SELECT n, inhrelid, i.xmin::text FROM tree JOIN pg_inherits i ON inhparent = id)
        SELECT n::int, root, root::regclass::text,
          string_agg(concat_ws(' ', id, link, c.xmin, relfilenode, (SELECT sum(xmin::text::bigint) FROM pg_attribute WHERE attrelid = id),
            (SELECT sum(xmin::text::bigint) FROM pg_index WHERE indrelid = id)), ' ' ORDER BY id)
            || concat_ws(' ', '', (SELECT sum(xmin::text::bigint) FROM pg_enum), (SELECT sum(a.xmin::text::bigint)
              FROM pg_class t JOIN pg_attribute a ON attrelid = t.oid WHERE t.relkind = 'c')),
          sum(CASE WHEN relkind = 'r' THEN greatest(reltuples, 0) ELSE 0 END)::bigint,
          (SELECT ARRAY[nspname::text, relname::text] FROM pg_class r JOIN pg_namespace s ON s.oid = relnamespace WHERE r.oid = root),
          bool_or(id = root AND relkind IN ('r', 'p') AND NOT relispartition)
        FROM roots JOIN tree USING (n) JOIN pg_class c ON c.oid = id GROUP BY n, root
        """;

    private static readonly TimeSpan SearchInterval = TimeSpan.FromSeconds(1);

    /// <summary>A stamp does not cover everything, such as the roles of the user.</summary>
    private static readonly TimeSpan ReloadInterval = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, (Stamp? Stamp, ReplicatedTable? Table)> _seen = [];
    private long? _searchedAt;
    private long _reloadedAt = time.GetTimestamp();

    private MirrorPlan Plan => events.Plan;

    /// <summary>Returns a source's definition when it was last seen, if it can be copied.</summary>
    public (Stamp? Stamp, ReplicatedTable? Table) Find(string name) => _seen.GetValueOrDefault(name);

    /// <summary>Returns null for a source that is missing.</summary>
    public static async Task<Stamp?[]> FindStampsAsync(
        NpgsqlConnection connection, IReadOnlyList<MirroredTable> copies, CancellationToken cancellationToken)
    {
        var stamps = new Stamp?[copies.Count];
        object[] sources =
            [copies.Select(copy => JsonSerializer.Serialize(copy.Sources)).ToArray(), copies.Select(copy => (long)copy.Id).ToArray()];
        foreach (var row in await connection.QueryAsync(FindStamps, sources, cancellationToken))
        {
            var (id, names) = ((uint)row[1]!, (string[])row[5]!);
            var source = new SourceName(id, names[0], names[1]);
            stamps[(int)row[0]! - 1] = new(id, $"{row[2]}", $"{row[2]} {row[3]}", (long)row[4]!, source, row[6] is true);
        }

        return stamps;
    }

    /// <summary>Applies the statements since the position was stored.</summary>
    public void FollowPlan()
    {
        var listed = Plan.Listed.ToList();
        foreach (var (number, copy) in events.Tables.Index().ToList())
        {
            var named = listed.Find(one => MirrorPlan.IsSame(one.Name, copy.Name)).Table;
            var request = Plan.RequestFor(copy.Name)?.Id ?? copy.Request;
            if (Plan.Output.Removed.Contains(copy.Name, StringComparer.OrdinalIgnoreCase))
            {
                events.Set(number, copy.Waiting() with { Phase = CopyPhase.Removed });
            }
            else if (request != copy.Request)
            {
                var isSame = named is null || copy.Sources.Contains(named.Name);
                var next = copy.Waiting() with { Request = request, IsFound = named is null, Shape = null };
                next = next with { Budget = default, Ranges = null };
                events.Set(number, isSame ? next : next with { Sources = [named!.Name], Id = 0 });
            }
            else if (copy is { Phase: CopyPhase.Filling, Key: null } or { Phase: CopyPhase.Stopped, PredatesBudget: true })
            {
                events.Set(number, copy.Waiting());
            }
        }

        var known = events.Tables.Select(copy => copy.Name).ToList();
        foreach (var (name, table) in listed.ExceptBy(known, one => one.Name, StringComparer.OrdinalIgnoreCase))
            Add(new(name, [table.Name], CopyPhase.Waiting));

        // No search would find the copy of a table that was dropped or renamed right after the statement, and nothing would drop it.
        var taken = events.Tables.Select(copy => copy.Name).Concat(Plan.Output.Removed).ToList();
        foreach (var copy in events.IsRevised ? Plan.Output.Found.ExceptBy(taken, one => one.Name, StringComparer.OrdinalIgnoreCase) : [])
            Add(new(copy.Name, [copy.Source], CopyPhase.Waiting) { IsFound = true, Id = copy.Id });
    }

    /// <summary>Follows the migrations since the last call, and finds new tables.</summary>
    public async Task RefreshAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        if (time.GetElapsedTime(_reloadedAt) > ReloadInterval)
        {
            _reloadedAt = time.GetTimestamp();
            _seen.Clear();
            await events.Exclusions.PruneAsync(connection, events.Tables.Select(copy => copy.Id), cancellationToken);
        }

        var stamps = await FindSourcesAsync(connection, cancellationToken);
        if (await TryFindNewAsync(connection, stamps, cancellationToken))
            stamps = await FindSourcesAsync(connection, cancellationToken);

        foreach (var (number, stamp) in stamps.Index().Where(one => events.Tables[one.Index].Phase != CopyPhase.Removed))
        {
            var name = events.Tables[number].Name;
            if (!_seen.TryGetValue(name, out var seen) || seen.Stamp?.Hash != stamp?.Hash)
                _seen[name] = (stamp, await ReloadAsync(connection, number, stamp, cancellationToken));

            var copy = events.Tables[number];
            if (copy.Past is [var oldest, .. var rest] && oldest.Until < events.At.Lsn)
                events.Set(number, copy with { Past = rest });
            else if (copy is { Phase: CopyPhase.Waiting, Problem: null } && copy.Budget.NextAt > time.GetUtcNow())
                events.Set(number, copy.Waiting(DescribeDelay(copy)));
        }
    }

    private void Add(MirroredTable copy) => events.Add(copy with { Request = Plan.RequestFor(copy.Name)?.Id ?? default });

    private string DescribeDelay(MirroredTable copy) => FormattableString.Invariant(
        $"{copy.Cause} It has used its {SnapshotBudget.Snapshots} snapshots, and takes the next at {copy.Budget.NextAt:u}. ").TrimStart()
        + $"To copy it now, run ALTER STREAM {Plan.Stream.Name} REFRESH {copy.Name}.";

    private string DescribeLoss(MirroredTable copy) =>
        $"{copy.Sources[^1]} no longer exists. To take it out of the stream, run ALTER STREAM {Plan.Stream.Name} REMOVE {copy.Name}.";

    /// <summary>Returns the stamps, and drops the copies of tables that their schema no longer has. A new name gets a new copy.</summary>
    private async Task<Stamp?[]> FindSourcesAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var stamps = await FindStampsAsync(connection, events.Tables, cancellationToken);
        foreach (var (number, copy) in events.Tables.Index().Where(one => one.Item.Phase != CopyPhase.Removed).ToList())
        {
            // Storage format 3 kept the rows of a dropped table, which may be the last that exist.
            var isKept = !copy.IsFound || (stamps[number] is null && copy.Problem == DescribeLoss(copy));
            if (SchemaTables.Has(Plan.Output, events.Exclusions, copy, stamps[number]))
            {
                // A statement may also name such a table, to choose its types.
                if (!copy.IsFound)
                    events.Set(number, copy with { IsFound = true });
            }
            else if (!isKept)
            {
                events.Drop(number);
                _seen.Remove(copy.Name);
            }
        }

        return stamps;
    }

    /// <summary>Adds a copy for each new table of the schemas. Returns whether the stamps are outdated.</summary>
    private async Task<bool> TryFindNewAsync(NpgsqlConnection connection, Stamp?[] stamps, CancellationToken cancellationToken)
    {
        if (Plan.Output.Schemas is [] || (_searchedAt is { } last && time.GetElapsedTime(last) < SearchInterval))
            return false;

        _searchedAt = time.GetTimestamp();
        var copies = events.Tables.Zip(stamps).Where(one => one.First.Phase != CopyPhase.Removed).ToList();
        var found = await SchemaTables.FindAsync(
            connection, Plan.Output, events.Exclusions, copies.Select(one => one.Second?.Id ?? 0), copies.Select(one => one.First.Name),
            cancellationToken);
        if (found is [])
            return false;

        // A table that has replaced another since the stamps would get a second copy, under a second name. The next search decides.
        var later = await FindStampsAsync(connection, events.Tables, cancellationToken);
        if (!later.Select(stamp => stamp?.Source).SequenceEqual(stamps.Select(stamp => stamp?.Source)))
            return true;

        foreach (var copy in found.Take(MirrorPlan.MaxTables - copies.Count))
            Add(copy);

        return true;
    }

    private async Task<ReplicatedTable?> ReloadAsync(NpgsqlConnection connection, int number, Stamp? stamp, CancellationToken stop)
    {
        var copy = events.Tables[number];
        if (stamp is null)
        {
            events.Set(number, Unfit(copy, DescribeLoss(copy)));
            return null;
        }

        var replaced = $"Another table has taken the name {stamp.Name}.";
        if (copy.Id != stamp.Id)
        {
            events.Exclusions.Inherit(copy.Id, stamp.Id);
            copy = (copy.Id == 0 ? copy.Waiting() : copy.Outdated(replaced)) with { Id = stamp.Id, Shape = null, Ranges = null };
        }

        var earlier = copy.Sources.TakeWhile(name => name != stamp.Name);
        copy = copy with { Sources = [.. earlier, stamp.Name], Expected = stamp.Rows };
        ReplicatedTable table;
        SourceShape shape;
        SourceColumn[] leftOut;
        var listed = Plan.Listed.FirstOrDefault(one => MirrorPlan.IsSame(one.Name, copy.Name)).Table;
        try
        {
            var whole = await ReplicatedTable.FindAsync(connection, stamp.Name, null, RowIdentity.KeyOrOldRow, stop);
            table = events.Exclusions.Apply(stamp.Source, whole);
            leftOut = SourceShape.Of(whole with { Columns = [.. whole.Columns.Except(table.Columns)] }, null, null).Columns;
            shape = SourceShape.Of(table.Unlogged is null ? table : throw new ClusterException(table.Unlogged), listed, copy.Shape);
            shape = PlainNumerics.Apply(shape, copy.Ranges);
            _ = CopyHeading.SchemaOf(shape.Layout, []);
        }
        catch (Exception e) when (e is ClusterException or TableException)
        {
            var unfit = Unfit(copy, e is TableException ? $"{stamp.Name} cannot be copied. {e.Message}" : e.Message);
            var isUnwanted = listed is null && !copy.WasComplete;
            events.Set(number, unfit with { IsExcluded = isUnwanted && e is LeftOutKeyException });
            return null;
        }

        if (copy.IsUnfit)
            copy = copy.Outdated($"{stamp.Name} could not be copied for a while.");

        // Another table may have taken the name since the stamp.
        copy = table.Relations[0].Id == stamp.Id ? copy : copy.Outdated(replaced);
        var others = leftOut is [] && copy.LeftOut is null ? null : leftOut;
        if (!copy.TakesChanges)
        {
            events.Set(number, copy with { Shape = shape, LeftOut = others });
            return table;
        }

        var migration = new Migration(connection, table, copy.Shape!, shape, others);
        var next = await migration.ApplyAsync(copy, stop);
        if (next.TakesChanges && migration.Removals.Count > 0)
            events.Remove(number, string.Join(" OR ", migration.Removals));

        events.Set(number, next);
        return table;

        static MirroredTable Unfit(MirroredTable copy, string problem) => copy.Waiting(problem) with { IsUnfit = true };
    }
}

/// <summary>A source at one moment. <c>Hash</c> changes with each migration, and <c>Rows</c> is an estimate.</summary>
/// <remarks><c>IsTable</c> is false for a view or a partition.</remarks>
internal sealed record Stamp(uint Id, string Name, string Hash, long Rows, SourceName Source, bool IsTable);
