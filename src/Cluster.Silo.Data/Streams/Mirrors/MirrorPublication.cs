using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Inputs.Postgres;
using Npgsql;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>Publishes exactly the sources that can be copied. PostgreSQL may reject the updates of any other published table.</summary>
internal sealed class MirrorPublication(ChangePublication publication, MirrorEvents events, TimeProvider time)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly Dictionary<uint, long> _failedAt = [];

    /// <summary>Returns the publication's version, or null if it is missing or incomplete.</summary>
    public async Task<string?> RefreshAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var (version, members) = await publication.FindAsync(connection, cancellationToken);
        var wanted = events.Tables.Where(copy => copy.NeedsPublishing).Select(copy => copy.Id).ToHashSet();
        var changes = members.Keys.Except(wanted).Concat(wanted.Except(members.Keys)).Where(IsDue).ToList();
        if (version is not null && changes.Count > 0)
        {
            foreach (var id in changes)
                await AlterAsync(connection, id, wanted.Contains(id) ? "ADD" : "DROP", cancellationToken);

            (version, members) = await publication.FindAsync(connection, cancellationToken);
        }

        var changed = events.Tables.Index().Where(one => one.Item.Membership != members.GetValueOrDefault(one.Item.Id)).ToList();
        foreach (var (number, copy) in changed)
            events.Set(number, (copy.TakesChanges ? copy.Waiting() : copy) with { Membership = members.GetValueOrDefault(copy.Id) });

        await publication.KeepTableWritableAsync(connection, cancellationToken);
        return version;
    }

    private bool IsDue(uint table) => !_failedAt.TryGetValue(table, out var at) || time.GetElapsedTime(at) > RetryInterval;

    private async Task AlterAsync(NpgsqlConnection connection, uint table, string verb, CancellationToken cancellationToken)
    {
        try
        {
            var name = await connection.FindAsync("SELECT $1::oid::regclass::text", [(long)table], cancellationToken);
            await publication.AlterAsync(connection, verb, $"{name}", cancellationToken);
            _failedAt.Remove(table);
        }
        catch (Exception e) when (e is ClusterException or PostgresException)
        {
            // A migration may hold the table's lock for a long time.
            _failedAt[table] = time.GetTimestamp();
            var problem = e is PostgresException { SqlState: PostgresErrorCodes.LockNotAvailable } ? null : e.Message;
            foreach (var (number, copy) in events.Tables.Index().Where(one => one.Item.Id == table && one.Item.NeedsSnapshot).ToList())
                events.Set(number, copy.Waiting(problem));
        }
    }
}
