using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Postgres;

/// <summary>The current catalog metadata of a table that is read by its key.</summary>
/// <param name="Relations">The table, its descendants and its ancestors: an insert locks one of them before it takes a key.</param>
/// <param name="IsUnique">Whether an index keeps the keys unique.</param>
/// <param name="Sequence">The key's sequence, or null.</param>
/// <param name="LastKey">The key that the sequence gave last. Null if it gave none, or the user may not see it.</param>
/// <param name="Mark">The table's mark, without a writer.</param>
internal sealed record TableState(long[] Relations, bool IsUnique, string? Sequence, long? LastKey, TableMark Mark)
{
    /// <summary>Whether only an insert itself can take a key, as with <c>GENERATED ALWAYS</c>.</summary>
    public bool IsGenerated { get; private init; }

    /// <summary>Whether an index begins with the key.</summary>
    public bool IsIndexed { get; private init; }

    /// <summary>A column uses the sequence that its default names, or else the one that it owns.</summary>
    private const string Find = """
        WITH RECURSIVE
          below(id) AS (SELECT $1::regclass::oid UNION SELECT inhrelid FROM pg_inherits JOIN below ON inhparent = id),
          above(id) AS (SELECT $1::regclass::oid UNION SELECT inhparent FROM pg_inherits JOIN above ON inhrelid = id),
          tables AS (SELECT oid, relkind, relfilenode FROM pg_class WHERE oid = ANY (ARRAY(TABLE below))),
          keys AS (
            SELECT attrelid, attnum, attnotnull, attidentity FROM pg_attribute
            WHERE attname = $2::name AND attrelid = ANY (ARRAY(TABLE below UNION SELECT relid FROM pg_partition_ancestors($1::regclass)))),
          uses(id, is_plain, is_used) AS (
            SELECT refobjid, pg_get_expr(adbin, adrelid) LIKE 'nextval(%::regclass)', true
            FROM keys JOIN pg_attrdef d ON (adrelid, adnum) = (attrelid, attnum)
            JOIN pg_depend ON (classid, objid, refclassid) = ('pg_attrdef'::regclass, d.oid, 'pg_class'::regclass)
            UNION
            SELECT objid, deptype = 'i', deptype = 'i' FROM keys JOIN pg_depend
            ON (refclassid, refobjid, refobjsubid, classid) = ('pg_class'::regclass, attrelid, attnum, 'pg_class'::regclass)),
          sequences AS (SELECT * FROM uses JOIN pg_sequence ON seqrelid = id)
        SELECT
          pg_is_in_recovery() AS is_standby,
          t.relkind IN ('v', 'm') AS is_view,
          (SELECT min(oid::regclass::text) FROM tables WHERE relkind = 'f') AS foreign_table,
          has_column_privilege(t.oid, (SELECT attnum FROM pg_attribute WHERE attrelid = t.oid AND attname = 'xmin'), 'SELECT') AS may_read,
          (SELECT count(DISTINCT id) > 1 FROM sequences WHERE is_used) AS has_several,
          coalesce(seqcache > 1 OR seqincrement < 0 OR seqcycle, false) AS is_unordered,
          (SELECT NOT bool_and(attnotnull) FROM keys) IS TRUE AS is_nullable,
          (t.relkind = 'p' OR (SELECT count(*) FROM tables) = 1) AND EXISTS (
            SELECT FROM pg_index JOIN keys ON (attrelid, attnum) = (indrelid, indkey[0])
            WHERE indrelid = t.oid AND indisunique AND indisvalid AND indnkeyatts = 1 AND indpred IS NULL) AS is_unique,
          (SELECT attidentity = 'a' FROM keys WHERE attrelid = t.oid) IS TRUE AS is_generated,
          EXISTS (
            SELECT FROM pg_index JOIN keys ON (attrelid, attnum) = (indrelid, indkey[0])
            WHERE indrelid = t.oid AND indisvalid AND indpred IS NULL) AS is_indexed,
          ARRAY(SELECT id::bigint FROM below UNION SELECT id::bigint FROM above) AS relations,
          seqrelid::regclass::text AS sequence,
          CASE WHEN is_plain AND has_sequence_privilege(seqrelid, 'SELECT, USAGE') THEN pg_sequence_last_value(seqrelid) END AS last_key,
          hashtext(concat_ws(' ', t.oid, t.relpersistence, ARRAY(
            SELECT (atttypid, atttypmod) FROM pg_attribute WHERE attrelid = t.oid ORDER BY attnum))) AS shape,
          hashtext(concat((SELECT min(relfilenode::bigint) FROM tables WHERE relkind = 'r'))) AS files,
          hashtext(concat_ws(' ', t.oid, pg_relation_filenode(seqrelid))) AS sequence_file
        FROM pg_class t LEFT JOIN (SELECT * FROM sequences ORDER BY is_used DESC LIMIT 1) s ON true
        WHERE t.oid = $1::regclass
        """;

    /// <exception cref="ClusterException">Rows of this table could be missed.</exception>
    public static async Task<TableState> FindAsync(
        NpgsqlConnection connection, PostgresTable table, PostgresColumn key, CancellationToken cancellationToken)
    {
        TableState state;
        bool isNullable;
        await using (var find = connection.Command(Find, table.Quoted, key.Name))
        await using (var found = await find.ExecuteReaderAsync(cancellationToken))
        {
            await found.ReadAsync(cancellationToken);
            var mark = new TableMark((int)found["shape"], (int)found["files"], (int)found["sequence_file"]);
            state = new(
                (long[])found["relations"], (bool)found["is_unique"], found["sequence"] as string, found["last_key"] as long?, mark)
            {
                IsGenerated = (bool)found["is_generated"],
                IsIndexed = (bool)found["is_indexed"],
            };
            isNullable = (bool)found["is_nullable"];
            if (state.FaultOf(found, table.Quoted, key.Name) is { } fault)
                throw new ClusterException(fault);
        }

        var findNull = $"SELECT true FROM {table.Quoted} WHERE {key.Quoted} IS NULL LIMIT 1";
        return isNullable && await connection.FindAsync(findNull, [], cancellationToken) is true
            ? throw new ClusterException($"{table.Quoted} has rows whose {key.Name} is NULL, which cannot be read. Give them new keys.")
            : state;
    }

    private string? FaultOf(NpgsqlDataReader found, string table, string key) => true switch
    {
        _ when found["is_standby"] is true =>
            $"The server is a standby, which does not show the transactions that write to {table}. Read from the primary.",
        _ when found["is_view"] is true =>
            $"{table} is a view, whose rows may appear in any order. Read its table, and filter or join in the stream.",
        _ when found["foreign_table"] is string foreign =>
            $"{foreign} is a foreign table, whose writers this server does not show. Read from the server that has the rows.",
        _ when found["may_read"] is false =>
            $"The user may not read the system columns of {table}. Run GRANT SELECT (xmin, ctid, tableoid) ON {table} for it.",
        _ when found["has_several"] is true =>
            $"The key {key} of {table} and its child tables comes from several sequences. Use one, or read each child table by itself.",
        _ when found["is_unordered"] is true =>
            $"The sequence {Sequence} of the key {key} does not rise from insert to insert, so rows would be skipped. "
            + $"ALTER SEQUENCE {Sequence} CACHE 1 NO CYCLE, with a positive INCREMENT.",
        _ when !IsUnique && Sequence is null =>
            $"The key {key} of {table} is neither unique nor given by a sequence, so rows would be skipped. "
            + "Name a column that is GENERATED ALWAYS AS IDENTITY, or create a unique index.",
        _ => null,
    };
}
