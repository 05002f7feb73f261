using System.Data.Common;
using System.Globalization;

namespace Cluster.Silo.Storage;

/// <summary>A database that stores grain states.</summary>
internal abstract class GrainDatabase(string name)
{
    /// <summary>The storage provider's name, as grains ask for it.</summary>
    public string Name { get; } = name;

    /// <summary>The database product's name, for messages.</summary>
    public abstract string Kind { get; }

    /// <summary>Opens connections to the database.</summary>
    public abstract DbDataSource Source { get; }

    /// <summary>The SQL dialect, as it appears in the scripts' file names.</summary>
    protected abstract string Dialect { get; }

    /// <summary>Creates the tables, or migrates them to this version's format. Idempotent, and serialized across silos.</summary>
    /// <exception cref="ClusterException">A later version of Cluster has written to the database.</exception>
    public abstract Task UpgradeAsync(CancellationToken cancellationToken);

    /// <summary>Whether a failure is temporary, as during database startup.</summary>
    public abstract bool IsTransient(DbException failure);

    /// <summary>Begins a transaction that reads a consistent snapshot without blocking writers.</summary>
    public abstract ValueTask<DbTransaction> BeginSnapshotAsync(DbConnection connection, CancellationToken cancellationToken);

    /// <summary>Runs a read or write off the grain scheduler, because the SQLite driver blocks its thread.</summary>
    public virtual Task<T> RunAsync<T>(Func<Task<T>> operation) => Task.Run(operation);

    public async Task PingAsync(CancellationToken cancellationToken)
    {
        await using var connection = await Source.OpenConnectionAsync(cancellationToken);
        await using var command = connection.CreateCommand();
        command.CommandText = "SELECT 1";
        await command.ExecuteScalarAsync(cancellationToken);
    }

    /// <summary>Records the current format. Silos that do not know it refuse to start from then on.</summary>
    public async Task RecordFormatAsync(CancellationToken cancellationToken)
    {
        const int Format = StorageFormat.Current;
        await using var connection = await Source.OpenConnectionAsync(cancellationToken);
        await ExecuteAsync(connection, null, $"UPDATE ClusterStorage SET Format = {Format} WHERE Format < {Format}", cancellationToken);
    }

    /// <summary>Applies the missing migration scripts. The transaction must exclude concurrent migrations.</summary>
    protected async Task UpgradeAsync(DbConnection connection, DbTransaction transaction, CancellationToken cancellationToken)
    {
        await ExecuteAsync(
            connection, transaction, "CREATE TABLE IF NOT EXISTS ClusterStorage (Format integer NOT NULL)", cancellationToken);
        await using var recorded = connection.CreateCommand();
        recorded.Transaction = transaction;
        recorded.CommandText = "SELECT COALESCE(MAX(Format), 0) FROM ClusterStorage";
        var found = Convert.ToInt32(await recorded.ExecuteScalarAsync(cancellationToken), CultureInfo.InvariantCulture);
        StorageFormat.ThrowIfNewer(found, $"The {Kind} database of grain storage '{Name}'");
        if (found >= StorageFormat.OfTables)
            return;

        for (var format = found + 1; format <= StorageFormat.OfTables; format++)
            await ExecuteAsync(connection, transaction, ReadScript($"grains.{Dialect}.{format}.sql"), cancellationToken);
        await ExecuteAsync(
            connection,
            transaction,
            $"DELETE FROM ClusterStorage; INSERT INTO ClusterStorage (Format) VALUES ({StorageFormat.OfTables})",
            cancellationToken);
    }

    protected static async Task ExecuteAsync(
        DbConnection connection, DbTransaction? transaction, string sql, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.Transaction = transaction;
#pragma warning disable CA2100 // The scripts contain no user input.
        command.CommandText = sql;
#pragma warning restore CA2100
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>A script that ships in this assembly.</summary>
    private static string ReadScript(string file)
    {
        var assembly = typeof(GrainDatabase).Assembly;
        using var stream = assembly.GetManifestResourceStream($"Cluster.Silo.Migrations.{file}")
            ?? throw new InvalidOperationException($"The resource {file} is missing from {assembly.GetName().Name}.");
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
