using Microsoft.Data.Sqlite;

namespace Cluster.Storage;

/// <summary>
/// The embedded database: one SQLite file in which the processes of one machine keep membership and reminders.
/// Safe for concurrent use by multiple threads and processes.
/// </summary>
/// <remarks>
/// The file uses write-ahead logging, so readers and the single writer do not block each other. A write transaction takes the write lock
/// when it begins, because upgrading a read transaction can fail without waiting for the lock.
/// </remarks>
internal sealed class SqliteClusterDatabase(string connectionString) : IDisposable
{
    private readonly SqliteDataSource _source = new(connectionString);
    private readonly Lock _schemaGate = new();
    private volatile bool _hasSchema;

    public string FilePath => Path.Combine(Environment.CurrentDirectory, new SqliteConnectionStringBuilder(connectionString).DataSource);

    /// <summary>Runs a unit of work off the caller's scheduler, since SQLite blocks while it waits for locks and for the disk.</summary>
    public Task<T> ReadAsync<T>(Func<SqliteConnection, T> work) => Task.Run(() => InTransaction(work, isWrite: false));

    /// <summary>Runs a unit of work in a write transaction, which is rolled back if the work throws.</summary>
    public Task<T> WriteAsync<T>(Func<SqliteConnection, T> work) => Task.Run(() => InTransaction(work, isWrite: true));

    public void Dispose() => _source.Dispose();

    private T InTransaction<T>(Func<SqliteConnection, T> work, bool isWrite)
    {
        EnsureSchema();
        using var connection = _source.Open();
        using var transaction = connection.BeginTransaction(deferred: !isWrite);
        var result = work(connection);
        transaction.Commit();
        return result;
    }

    private void EnsureSchema()
    {
        if (_hasSchema)
            return;

        lock (_schemaGate)
        {
            using var connection = _source.Create();

            // The mode is a property of the file and cannot be set inside a transaction; setting it again is harmless.
            connection.Execute("PRAGMA journal_mode = WAL");
            using var transaction = connection.BeginTransaction(deferred: false);
            connection.Execute(SqliteSchema.Script);
            transaction.Commit();
            _hasSchema = true;
        }
    }
}
