using System.Data;
using System.Security.Cryptography;
using System.Text;
using Cluster.Data.Pipelines;
using Cluster.Silo.Streams.Inputs.Postgres;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>The catalog metadata of a table whose changes are read. Loading it locks only a table with generated columns.</summary>
/// <param name="Table">The table.</param>
/// <param name="Columns">The key's columns in its order, and then the other columns of the row type.</param>
/// <param name="Relations">The table itself, and then its partitions.</param>
/// <param name="Unlogged">A message about an unlogged relation, or null.</param>
internal sealed record ReplicatedTable(PostgresTable Table, ReplicatedColumn[] Columns, ReplicatedRelation[] Relations, string? Unlogged)
{
    public const string LostPartition = "A partition was detached or dropped.";
    public const string OtherShape = "The table was replaced, or its key or the columns that the stream reads have changed.";

    /// <summary>
    /// The key is the index of the replica identity, or else the primary key. Types with a number below 16384 are built in, and never
    /// change.
    /// </summary>
    private const string FindColumns = $"""
        SELECT attname, atttypid, a.xmin, attgenerated::text,
          (SELECT array_position((indkey::int2[])[:indnkeyatts - 1], attnum) FROM pg_index JOIN pg_class c ON c.oid = indrelid
           WHERE indrelid = attrelid AND (indisprimary OR (indisreplident AND relkind = 'r')) ORDER BY indisreplident DESC LIMIT 1) AS key,
          coalesce(' COLLATE ' || nullif(attcollation, 0)::regcollation, ''),
          ARRAY(WITH RECURSIVE used (id) AS (SELECT a.atttypid WHERE a.atttypid >= 16384 UNION {PostgresType.Parts})
            SELECT hashtext(oid || ' ' || enumlabel) FROM pg_enum WHERE enumtypid = ANY (ARRAY(TABLE used))
            UNION ALL SELECT hashtext(string_agg(concat_ws(' ', f.attrelid, f.attname, f.atttypid), ' ' ORDER BY f.attnum))
            FROM pg_type c JOIN pg_attribute f ON f.attrelid = c.typrelid WHERE c.oid = ANY (ARRAY(TABLE used)) GROUP BY c.oid ORDER BY 1),
          EXISTS (SELECT FROM pg_enum WHERE enumtypid IN (atttypid, typbasetype)), has_column_privilege(attrelid, attnum, 'SELECT'),
            attnum::int
        FROM pg_attribute a JOIN pg_type t ON t.oid = atttypid WHERE attrelid = $1::regclass AND attnum > 0 ORDER BY key, attnum
        """;

    /// <summary>
    /// ATTACH PARTITION updates the catalog rows of all user columns. If one is as old as that of a system column, the relation was
    /// created as a partition.
    /// </summary>
    private const string FindRelations = """
        WITH RECURSIVE tree (id, link, depth, parent) AS (
          SELECT $1::regclass::oid, '', 0, 0::oid
          UNION ALL SELECT inhrelid, inhrelid || '.' || i.xmin, depth + 1, id FROM tree JOIN pg_inherits i ON inhparent = id
          WHERE to_jsonb(i) ->> 'inhdetachpending' IS DISTINCT FROM 'true')
        SELECT id, link, relfilenode, relkind = 'r',
          NOT EXISTS (SELECT FROM pg_attribute s JOIN pg_attribute u USING (attrelid)
            WHERE attrelid = id AND s.attnum = -1 AND u.attnum > 0 AND u.attinhcount > 0 AND u.xmin = s.xmin AND u.cmin = s.cmin),
          format(CASE
            WHEN relkind NOT IN ('r', 'p') THEN '%s is a view or a foreign table. Read the table that stores the rows.'
            WHEN depth > 0 AND NOT relispartition THEN '%s inherits from it. Use partitions, or read the child tables.'
            WHEN depth = 0 AND row_security_active(id) THEN 'Replication ignores the row security of %s. Use a role with BYPASSRLS.'
          END, id::regclass),
          CASE WHEN relpersistence <> 'p' THEN format('%1$s is unlogged. Run ALTER TABLE %1$s SET LOGGED.', id::regclass) END,
          CASE WHEN relkind = 'r' AND relreplident <> 'f' THEN format('ALTER TABLE %s REPLICA IDENTITY FULL', id::regclass) END,
          format(CASE
            WHEN EXISTS (SELECT FROM pg_index WHERE indrelid = id AND indisprimary AND NOT indimmediate)
              THEN 'The primary key of %s is deferrable, so it does not identify a changed row. Recreate it without DEFERRABLE.'
            WHEN relkind = 'r' AND relreplident NOT IN ('d', 'f') AND EXISTS (SELECT FROM pg_index WHERE indrelid = id AND indisprimary)
              AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = id AND indisreplident AND (depth = 0 OR indisprimary))
              THEN 'Its primary key is not logged. Run ALTER TABLE %s REPLICA IDENTITY DEFAULT.'
          END, id::regclass),
          relnatts::int, parent, pg_get_expr(relpartbound, 0),
          (SELECT attname FROM pg_partitioned_table JOIN pg_attribute ON attrelid = partrelid AND attnum = partattrs[0]
           WHERE partrelid = parent AND partnatts = 1)
        FROM tree JOIN pg_class ON oid = id ORDER BY depth, id
        """;

    /// <summary>A publication of the partition itself may leave out columns. With a full identity, updates would then fail.</summary>
    private const string FindOwnPublication = "SELECT 1 FROM pg_publication_rel WHERE prrelid = $1::oid";

    /// <summary>The <see cref="Leaves"/> as a parameter of a query.</summary>
    public long[] LeafIds => [.. Leaves.Select(id => (long)id)];

    public ReplicatedColumn[] Keys { get; } = Array.FindAll(Columns, read => read.IsKey);

    /// <summary>The highest number that a column of the table has had.</summary>
    public int LastColumn { get; init; }

    /// <summary>The numbers of the generated columns, by their names.</summary>
    public Dictionary<string, int> Generated { get; init; } = [];

    /// <summary>The columns that are read only to compute generated ones.</summary>
    public ReplicatedColumn[] Inputs { get; init; } = [];

    public ReplicatedColumn[] WithInputs => [.. Columns, .. Inputs];

    public bool ReadsGenerated => Array.Exists(Columns, read => read.Generation is not null);

    public HashSet<uint> Leaves { get; } = [.. Relations.Where(relation => relation.IsLeaf).Select(relation => relation.Id)];

    /// <exception cref="ClusterException">The table is missing, or its changes cannot be read.</exception>
    public static async Task<ReplicatedTable> FindAsync(
        NpgsqlConnection connection, string name, IReadOnlyList<BoundMember>? names, RowIdentity identity,
        CancellationToken cancellationToken)
    {
        // An ALTER TABLE that commits between two queries would otherwise look like two harmless changes.
        await using var moment = await connection.BeginTransactionAsync(IsolationLevel.RepeatableRead, cancellationToken);
        var table = await PostgresTable.FindAsync(connection, name, cancellationToken)
            ?? throw new ClusterException(
                $"The database {connection.Database} has no table {name}. Create it, or name it with its schema.");
        var wanted = names?.Select(column => table.Column(column).Name).ToHashSet();
        var relations = await connection.QueryAsync(FindRelations, [table.Quoted], cancellationToken);
        var all = await connection.QueryAsync(FindColumns, [table.Quoted], cancellationToken);
        var columns = all.FindAll(row => row[4] is not null || wanted?.Contains($"{row[0]}") != false);
        var generations = columns.Exists(IsGenerated)
            ? await GeneratedValues.FindAsync(connection, relations.Select(row => (uint)row[0]!), cancellationToken)
            : [];
        var inputs = columns.Where(IsGenerated).SelectMany(row => generations[$"{row[0]}"].Inputs).ToHashSet();

        var found = new ReplicatedTable(
            table,
            [.. columns.Select(ColumnOf)],
            [
                .. relations.Select(row =>
                    new ReplicatedRelation((uint)row[0]!, $"{row[1]}", (uint)row[2]!, row[3] is true, row[4] is true, row[7] as string)
                    {
                        Parent = (uint)row[10]!,
                        Bound = row[11] as string,
                        BoundColumn = row[12] as string,
                    }),
            ],
            relations.Select(row => row[6]).OfType<string>().FirstOrDefault())
        {
            LastColumn = (int)relations[0][9]!,
            Generated = all.Where(IsGenerated).ToDictionary(row => $"{row[0]}", row => (int)row[9]!),
            Inputs = [.. all.Except(columns).Where(row => inputs.Contains($"{row[0]}")).Select(ColumnOf)],
        };
        var problem = relations.Select(row => row[5] ?? (identity == RowIdentity.KeyAndOldRow ? null : row[8])).OfType<string>()
            .FirstOrDefault();
        problem ??= found.FindIdentityProblem(identity, all.Find(row => row[3] is "v")?[0] as string)
            ?? found.FindColumnProblem(connection, isGranted: columns.TrueForAll(row => row[8] is true));
        return problem is null ? found : throw new ClusterException($"The changes of {table.Quoted} cannot be read. {problem}");

        static bool IsGenerated(object?[] row) => row[3] is "s" or "v";

        ReplicatedColumn ColumnOf(object?[] row) => new(
            table.Column($"{row[0]}"), (uint)row[1]!, (uint)row[2]!, row[4] is not null, $"{row[5]}", (int[])row[6]!, row[7] is true,
            (int)row[9]!, IsGenerated(row) ? generations[$"{row[0]}"] : null);
    }

    public static void ThrowIfOverlapping(IEnumerable<ReplicatedTable> tables)
    {
        var seen = new HashSet<uint>();
        if (tables.FirstOrDefault(table => !table.Leaves.All(seen.Add)) is { } twice)
        {
            throw new ClusterException(
                $"The stream also reads the rows of {twice.Table.Quoted} under another name. Use one name for them.");
        }
    }

    /// <summary>
    /// Checks that old rows are logged. A partition does not inherit that setting, so one that is newer than the mark gets it here.
    /// </summary>
    /// <exception cref="ClusterException">A relation lacks <c>REPLICA IDENTITY FULL</c>.</exception>
    public async Task RequireOldRowsAsync(NpgsqlConnection connection, CatalogMark? mark, CancellationToken cancellationToken)
    {
        foreach (var relation in Relations.Where(relation => relation.SetIdentity is not null))
        {
            var remedy = $"The changes of {Table.Quoted} cannot be read. Old rows are not logged. Run {relation.SetIdentity}.";
            if (mark is null || relation == Relations[0] || mark.Partitions.Contains(relation.Link)
                || await connection.FindAsync(FindOwnPublication, [(long)relation.Id], cancellationToken) is not null)
            {
                throw new ClusterException(remedy);
            }

            try
            {
                // The application's statements queue behind this one while it waits for its lock.
                await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
                await connection.ExecuteAsync($"SET LOCAL lock_timeout = '50ms'; {relation.SetIdentity}", [], cancellationToken);
                await transaction.CommitAsync(cancellationToken);
            }
            catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.LockNotAvailable)
            {
                throw new ClusterException($"{remedy} The stream keeps trying that itself: {e.MessageText}.", e);
            }
        }
    }

    public CatalogMark MarkWith(SlotState slot) => new(
        Hash(WithInputs.Select(read =>
            $"{Relations[0].Id} {read.Number}.{read.TypeId} {read.Column.Quoted} {read.Column.Type} {read.IsKey} {read.Collation}"
                + read.Generation?.Id)),
        slot.Publication,
        Hash(Columns.Select(read => read.Writer)),
        Hash(Relations.Select(relation => relation.File)),
        [.. Relations.Skip(1).Select(relation => relation.Link)],
        [.. WithInputs.SelectMany(read => read.Labels)]);

    /// <summary>Whether a partition that is not among some links may have rows that the log lacks.</summary>
    public async Task<bool> HasGainedRowsAsync(NpgsqlConnection connection, IEnumerable<string> links, CancellationToken cancellationToken)
    {
        var added = Relations.Skip(1).ExceptBy(links, relation => relation.Link).ToList();

        // A new partition that no longer has its first file may have been loaded while it was unlogged.
        var isSuspect = added.Exists(relation => relation.WasAttached || (relation.IsLeaf && relation.File != relation.Id));
        return isSuspect && await connection.FindAsync(
            "SELECT bool_or(pg_relation_size(id::oid) > 0) FROM unnest($1) id",
            [added.ConvertAll(relation => (long)relation.Id)], cancellationToken) is true;
    }

    /// <summary>Returns why rows may have changed between two marks without being logged, or null.</summary>
    public async Task<string?> FindGapAsync(
        NpgsqlConnection connection, CatalogMark before, CatalogMark now, CancellationToken cancellationToken)
    {
        var hasGainedRows = await HasGainedRowsAsync(connection, before.Partitions, cancellationToken);
        return before.Shape != now.Shape ? OtherShape
            : before.Publication != now.Publication
                ? "The stream's publication was altered or dropped, or reset by a restore of the database."
            : before.Columns != now.Columns && before.Files != now.Files ? "A column was altered, and the table was rewritten."
            : before.Labels.Except(now.Labels).Any() ? "A value of an enum was renamed, or a composite type was altered."
            : before.Partitions.Except(now.Partitions).Any() ? LostPartition
            : hasGainedRows ? "A new partition was attached or rewritten, and has rows."
            : null;
    }

    public static string Hash<T>(IEnumerable<T> parts) =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))), 0, 8);

    /// <summary>Checks that the log identifies each changed row, and that PostgreSQL allows updates of the published table.</summary>
    private string? FindIdentityProblem(RowIdentity identity, string? virtualColumn)
    {
        var logsOldRows = Array.Exists(Relations, relation => relation is { IsLeaf: true, SetIdentity: null });
        if (virtualColumn is not null && (logsOldRows || identity == RowIdentity.KeyAndOldRow))
        {
            return $"With the virtual column {virtualColumn} and REPLICA IDENTITY FULL, PostgreSQL would reject each UPDATE and DELETE. "
                + "Recreate the column as STORED.";
        }

        // A new partition does not inherit the identity, so its updates would fail.
        var mayLackKey = identity == RowIdentity.KeyOrOldRow && Relations[0].IsLeaf && virtualColumn is null;
        if (Keys.Length > 0 || (mayLackKey && logsOldRows))
            return null;

        return mayLackKey
            ? $"It has no primary key, so PostgreSQL would reject each UPDATE and DELETE. Add one, or run {Relations[0].SetIdentity}."
            : "It has no primary key. Add one.";
    }

    private string? FindColumnProblem(NpgsqlConnection connection, bool isGranted)
    {
        // Before version 18, the log has neither the generated key of a deleted row nor, by default, the columns to compute it from.
        var keyOnly = connection.PostgreSqlVersion.Major < 18 ? Array.Find(Relations, relation => relation.SetIdentity is not null) : null;
        if (keyOnly is not null && Array.Find(Keys, key => key.Generation is not null) is { } made)
            return $"Its key has the generated column {made.Column.Name}, which is not logged. Run {keyOnly.SetIdentity}.";

        if (!isGranted)
            return $"Run GRANT SELECT ON {Table.Quoted} TO \"{connection.UserName}\".";

        // ORDER BY always finds a type's operators, but a comparison would silently treat a citext key as text.
        return Array.Find(Keys, key => !key.IsEnum && key.Column.Type.Contains('.', StringComparison.Ordinal)) is { } hidden
            ? $"Add the schema of the key's type {hidden.Column.Type} to Search Path in the connection string."
            : null;
    }
}

/// <summary>What a reader needs to know of the row that a change replaces.</summary>
internal enum RowIdentity
{
    Key,
    KeyAndOldRow,
    KeyOrOldRow,
}

/// <summary>A column that is read. <c>Writer</c> is the transaction that last altered it, and <c>Collation</c> a clause of SQL.</summary>
internal sealed record ReplicatedColumn(
    PostgresColumn Column, uint TypeId, uint Writer, bool IsKey, string Collation, int[] Labels, bool IsEnum, int Number,
    Generation? Generation)
{
    /// <summary>Follows a text in SQL to make it compare as the column does.</summary>
    public string Cast => $"::{Column.Type}{Collation}";
}

/// <summary>
/// A table or a partition. A leaf stores rows. <c>Link</c> changes when a partition is attached again. <c>SetIdentity</c> is the statement
/// that makes it log old rows, or null if it needs none.
/// </summary>
internal sealed record ReplicatedRelation(uint Id, string Link, uint File, bool IsLeaf, bool WasAttached, string? SetIdentity)
{
    public uint Parent { get; init; }

    /// <summary>For a partition, its clause <c>FOR VALUES</c> or <c>DEFAULT</c>.</summary>
    public string? Bound { get; init; }

    /// <summary>The column by which the parent is partitioned, or null if there are several.</summary>
    public string? BoundColumn { get; init; }
}
