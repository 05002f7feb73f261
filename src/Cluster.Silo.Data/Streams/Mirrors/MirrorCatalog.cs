using System.Text.Json;
using Cluster.Formats;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Inputs.Postgres;
using Npgsql;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>Keeps the state of each copy in step with the plan and with PostgreSQL's catalog.</summary>
internal sealed class MirrorCatalog(MirrorEvents events, TimeProvider time)
{
    /// <summary>For each source: its ID, its name, a hash of the versions of its rows in the catalog, and its estimated size.</summary>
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
          sum(CASE WHEN relkind = 'r' THEN greatest(reltuples, 0) ELSE 0 END)::bigint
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
            stamps[(int)row[0]! - 1] = new((uint)row[1]!, $"{row[2]}", $"{row[2]} {row[3]}", (long)row[4]!);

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
                events.Set(number, isSame ? next : next with { Sources = [named!.Name], Id = 0 });
            }
            else if (copy is { Phase: CopyPhase.Filling, Key: null })
            {
                events.Set(number, copy.Waiting());
            }
        }

        var known = events.Tables.Select(copy => copy.Name).ToList();
        foreach (var (name, table) in listed.ExceptBy(known, one => one.Name, StringComparer.OrdinalIgnoreCase))
            events.Add(new(name, [table.Name], CopyPhase.Waiting) { Request = Plan.RequestFor(name)?.Id ?? default });
    }

    /// <summary>Follows the migrations since the last call, and finds new tables.</summary>
    public async Task RefreshAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        if (time.GetElapsedTime(_reloadedAt) > ReloadInterval)
        {
            _reloadedAt = time.GetTimestamp();
            _seen.Clear();
        }

        var stamps = await FindStampsAsync(connection, events.Tables, cancellationToken);
        if (await TryFindNewAsync(connection, stamps, cancellationToken))
            stamps = await FindStampsAsync(connection, events.Tables, cancellationToken);

        foreach (var (number, stamp) in stamps.Index().Where(one => events.Tables[one.Index].Phase != CopyPhase.Removed))
        {
            var name = events.Tables[number].Name;
            if (!_seen.TryGetValue(name, out var seen) || seen.Stamp?.Hash != stamp?.Hash)
                _seen[name] = (stamp, await ReloadAsync(connection, number, stamp, cancellationToken));

            var copy = events.Tables[number];
            if (copy.Past is [var oldest, .. var rest] && oldest.Until < events.At.Lsn)
                events.Set(number, copy with { Past = rest });
        }
    }

    private async Task<bool> TryFindNewAsync(NpgsqlConnection connection, Stamp?[] stamps, CancellationToken cancellationToken)
    {
        if (Plan.Output.Schemas is [] || (_searchedAt is { } last && time.GetElapsedTime(last) < SearchInterval))
            return false;

        _searchedAt = time.GetTimestamp();
        var copies = events.Tables.Zip(stamps).Where(one => one.First.Phase != CopyPhase.Removed).ToList();
        var found = await SchemaTables.FindAsync(
            connection, Plan.Output, copies.Select(one => one.Second?.Id ?? 0), copies.Select(one => one.First.Name), cancellationToken);
        foreach (var copy in found.Take(MirrorPlan.MaxTables - copies.Count))
            events.Add(copy with { Request = Plan.RequestFor(copy.Name)?.Id ?? default });

        return found.Count > 0;
    }

    private async Task<ReplicatedTable?> ReloadAsync(NpgsqlConnection connection, int number, Stamp? stamp, CancellationToken stop)
    {
        var copy = events.Tables[number];
        if (stamp is null)
        {
            var remedy = $"To take it out of the stream, run ALTER STREAM {Plan.Stream.Name} REMOVE {copy.Name}.";
            var gone = Unfit(copy, $"{copy.Sources[^1]} no longer exists. {remedy}");
            events.Set(number, copy is { IsFound: true, WasComplete: false } ? gone with { Phase = CopyPhase.Removed } : gone);
            return null;
        }

        copy = copy.Id == stamp.Id ? copy : copy.Waiting() with { Id = stamp.Id, Shape = null };
        var earlier = copy.Sources.TakeWhile(name => name != stamp.Name);
        copy = copy with { Sources = [.. earlier, stamp.Name], Expected = stamp.Rows };
        ReplicatedTable table;
        SourceShape shape;
        try
        {
            table = await ReplicatedTable.FindAsync(connection, stamp.Name, null, RowIdentity.KeyOrOldRow, stop);
            var listed = Plan.Listed.FirstOrDefault(one => MirrorPlan.IsSame(one.Name, copy.Name)).Table;
            shape = SourceShape.Of(table.Unlogged is null ? table : throw new ClusterException(table.Unlogged), listed, copy.Shape);
            _ = CopyHeading.SchemaOf(shape.Layout, []);
        }
        catch (Exception e) when (e is ClusterException or TableException)
        {
            events.Set(number, Unfit(copy, e is TableException ? $"{stamp.Name} cannot be copied. {e.Message}" : e.Message));
            return null;
        }

        // Another table may have taken the name since the stamp.
        copy = copy.IsUnfit || table.Relations[0].Id != stamp.Id ? copy.Waiting() : copy;
        if (!copy.TakesChanges)
        {
            events.Set(number, copy with { Shape = shape });
            return table;
        }

        var migration = new Migration(connection, table, copy.Shape!, shape);
        var next = await migration.ApplyAsync(copy, MirroredTable.RefreshRemedy(Plan.Stream.Name, copy.Name), stop);
        if (next.TakesChanges && migration.Removals.Count > 0)
            events.Remove(number, string.Join(" OR ", migration.Removals));

        events.Set(number, next);
        return table;

        static MirroredTable Unfit(MirroredTable copy, string problem) => copy.Waiting(problem) with { IsUnfit = true };
    }
}

/// <summary>A source at one moment. <c>Hash</c> changes with each migration, and <c>Rows</c> is an estimate.</summary>
internal sealed record Stamp(uint Id, string Name, string Hash, long Rows);
