using Npgsql;

namespace Cluster.Transactions.Postgres;

/// <summary>Finds and enlists the branches of a transaction. A branch belongs to a source: a data source or an EF Core context.</summary>
internal static class PostgresBranches
{
    public static PostgresBranch? Find(ClusterTransaction transaction, object source) =>
        transaction.NonGrain.OfType<PostgresParticipant>().FirstOrDefault(other => other.Source == source)?.Branch;

    public static async Task<PostgresBranch> EnlistAsync(
        ClusterTransaction transaction, object source, Func<NpgsqlConnection> connect, PostgresIsolation isolation,
        CancellationToken cancellationToken, Func<NpgsqlConnection, CancellationToken, Task>? open = null)
    {
        if (transaction.IsReadOnly)
        {
            throw new InvalidOperationException(
                $"Transaction {transaction.Name} was begun by ReadAsync and can't lock in a database: use RunAsync.");
        }

        var cluster = await transaction.NonGrain.GetIdentityAsync(cancellationToken).ConfigureAwait(false);
        var number = transaction.NonGrain.NextNumber();
        var name = new PreparedName(cluster, transaction.Promise, number);
        var branch = await PostgresBranch.BeginAsync(connect, name, isolation, transaction.NonGrain.Time, cancellationToken, open)
            .ConfigureAwait(false);
        try
        {
            var participant = new PostgresParticipant(source, branch, number, transaction);
            transaction.Enlist(participant);
            transaction.NonGrain.Observe(participant);
            return branch;
        }
        catch
        {
            await branch.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}
