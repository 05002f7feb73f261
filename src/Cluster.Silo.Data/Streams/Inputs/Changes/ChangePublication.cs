using Cluster.Silo.Streams.Inputs.Postgres;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>
/// The publication of one source. From version 18 on, PostgreSQL rejects each UPDATE and DELETE of a published table with
/// <c>REPLICA IDENTITY FULL</c> if one of its generated columns is not published. A virtual column cannot be published.
/// </summary>
internal sealed class ChangePublication(string name)
{
    /// <summary>
    /// The version of the publication <c>p</c>: the transaction that last altered it. A repair does not count, since it hides no change.
    /// It leaves its own transaction and the version before it in the publication's comment.
    /// </summary>
    public const string Version =
        "coalesce(substring(obj_description(p.oid, 'pg_publication') FROM '^version ' || p.xmin || ' continues ([0-9]+)$'), p.xmin::text)";

    private const string PublishStored = "(publish_generated_columns = stored)";

    private const string FindHazards = $"""
        SELECT {Version}, pubgencols <> 's', EXISTS (SELECT FROM pg_publication_rel JOIN pg_attribute ON attrelid = prrelid
          WHERE prpubid = p.oid AND attgenerated = 'v' AND NOT attisdropped AND EXISTS (SELECT FROM pg_class c
            WHERE relreplident = 'f' AND relkind = 'r' AND (c.oid = prrelid OR prrelid IN (SELECT pg_partition_ancestors(c.oid)))))
        FROM pg_publication p WHERE pubname = $1
        """;

    private const string FindMembers = $"""
        SELECT concat(p.oid, '.', {Version}), prrelid, r.oid FROM pg_publication p
        LEFT JOIN pg_publication_rel r ON prpubid = p.oid AND to_jsonb(r) ->> 'prqual' IS NULL AND to_jsonb(r) ->> 'prattrs' IS NULL
        WHERE pubname = $1 AND pubinsert AND pubupdate AND pubdelete AND pubtruncate AND NOT pubviaroot
        """;

    /// <exception cref="ClusterException">The user may not create it.</exception>
    public async Task CreateAsync(NpgsqlConnection connection, string[] tables, CancellationToken cancellationToken)
    {
        var names = string.Join(", ", tables);
        var publish = $"DROP PUBLICATION IF EXISTS {name}; CREATE PUBLICATION {name}" + (tables is [] ? "" : $" FOR TABLE {names}")
            + (ChecksGeneratedColumns(connection) ? $" WITH {PublishStored}" : "");
        try
        {
            await connection.ExecuteAsync(publish, [], cancellationToken);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            throw new ClusterException($"The database user may not publish {names}: {e.MessageText}. As a superuser, run: "
                + $"{publish}; ALTER PUBLICATION {name} OWNER TO \"{connection.UserName}\"");
        }
    }

    /// <summary>Returns the version, or null if it does not publish every change, and for each table the ID of its membership.</summary>
    public async Task<(string? Version, Dictionary<uint, uint> Members)> FindAsync(
        NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var rows = await connection.QueryAsync(FindMembers, [name], cancellationToken);
        var members = rows.Where(row => row[1] is not null).ToDictionary(row => (uint)row[1]!, row => (uint)row[2]!);
        return ((string?)rows.FirstOrDefault()?[0], members);
    }

    /// <summary>Runs <c>ADD</c> or <c>DROP</c> for a table. The wait for its lock is long enough to cancel an autovacuum.</summary>
    /// <exception cref="ClusterException">The user may not do that.</exception>
    public async Task AlterAsync(NpgsqlConnection connection, string verb, string table, CancellationToken cancellationToken)
    {
        var alter = $"ALTER PUBLICATION {name} {verb} TABLE {table}";
        var withoutWriters = verb == "ADD" && MissesBusyTables(connection) ? $"LOCK TABLE {table} IN SHARE MODE; " : "";
        try
        {
            await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
            await connection.ExecuteAsync($"SET LOCAL lock_timeout = '1500ms'; {withoutWriters}{alter}", [], cancellationToken);
            await transaction.CommitAsync(cancellationToken);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            throw new ClusterException($"The database user may not publish {table}: {e.MessageText}. As a superuser, run: {alter}");
        }
    }

    /// <summary>Repairs a publication of an earlier release or server version, and drops one that blocks a table's updates.</summary>
    public async Task KeepTableWritableAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        switch (ChecksGeneratedColumns(connection) ? await connection.QueryAsync(FindHazards, [name], cancellationToken) : [])
        {
            case [[_, _, true]]:
                await DropAsync(connection, cancellationToken);
                break;
            case [[string version, true, _]]:
                await RepairAsync(connection, version, cancellationToken);
                break;
        }
    }

    /// <summary>Gives the publication a new version, which no disk image from before the snapshot has.</summary>
    public Task StampAsync(NpgsqlConnection connection, CancellationToken cancellationToken) =>
        connection.ExecuteAsync($"ALTER PUBLICATION {name} SET (publish_via_partition_root = false)", [], cancellationToken);

    public Task DropAsync(NpgsqlConnection connection, CancellationToken cancellationToken) =>
        connection.ExecuteAsync($"DROP PUBLICATION IF EXISTS {name}", [], cancellationToken);

    /// <summary>Whether the server never sends the changes of a table that was published while a transaction wrote to it.</summary>
    private static bool MissesBusyTables(NpgsqlConnection connection) => connection.PostgreSqlVersion
        is { Major: 13, Minor: < 21 } or { Major: 14, Minor: < 18 } or { Major: 15, Minor: < 13 } or { Major: 16, Minor: < 9 }
        or { Major: 17, Minor: < 5 };

    private static bool ChecksGeneratedColumns(NpgsqlConnection connection) => connection.PostgreSqlVersion.Major >= 18;

    private async Task RepairAsync(NpgsqlConnection connection, string version, CancellationToken cancellationToken)
    {
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await connection.ExecuteAsync($"ALTER PUBLICATION {name} SET {PublishStored}", [], cancellationToken);
        var repaired = await connection.FindAsync("SELECT xmin::text FROM pg_publication WHERE pubname = $1", [name], cancellationToken);
        await connection.ExecuteAsync($"COMMENT ON PUBLICATION {name} IS 'version {repaired} continues {version}'", [], cancellationToken);
        await transaction.CommitAsync(cancellationToken);
    }
}
