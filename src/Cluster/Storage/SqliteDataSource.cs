using System.Data.Common;
using Cluster.Shared;
using Microsoft.Data.Sqlite;

namespace Cluster.Storage;

/// <summary>Opens connections to the embedded database, with a busy timeout for lock contention.</summary>
internal sealed class SqliteDataSource : DbDataSource
{
    /// <summary>
    /// Enables SQLite's busy handler, which retries a lock after 1, 2, 5 ... ms. After that, the driver retries every 150 ms until the
    /// command times out. Without the handler, the first conflict would already cost 150 ms.
    /// </summary>
    private const string Wait = "PRAGMA busy_timeout = 5000";

    public SqliteDataSource(string connectionString)
    {
        var builder = new SqliteConnectionStringBuilder(connectionString);
        if (string.IsNullOrEmpty(builder.DataSource) || builder.DataSource == ":memory:" || builder.Mode == SqliteOpenMode.Memory)
        {
            throw new ClusterException(
                $"The Sqlite providers need a file that all processes of the cluster can open, for example 'Data "
                + $"Source=.cluster/cluster.db'; they were given '{connectionString}'.");
        }

        builder.DataSource = Path.GetFullPath(builder.DataSource);
        File = builder.DataSource;
        ConnectionString = builder.ConnectionString;
    }

    public string File { get; }

    public override string ConnectionString { get; }

    /// <summary>Opens the first connection. It creates the file and its folder if necessary, and closes them to other accounts.</summary>
    public SqliteConnection Create()
    {
        DataFolders.Create(Path.GetDirectoryName(File)!);

        // SQLite must create the file, because closing another handle would release its locks. New side files get the file's mode.
        var connection = Open();
        foreach (var suffix in (string[])["", "-wal", "-shm", "-secret"])
            Disk.MakePrivate(File + suffix);

        return connection;
    }

    public SqliteConnection Open() => (SqliteConnection)OpenDbConnection();

    protected override DbConnection CreateDbConnection() => new SqliteConnection(ConnectionString);

    protected override DbConnection OpenDbConnection()
    {
        var connection = new SqliteConnection(ConnectionString);
        try
        {
            connection.Open();
            connection.Execute(Wait);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    // The driver has no asynchronous open, and opening a file is fast.
    protected override ValueTask<DbConnection> OpenDbConnectionAsync(CancellationToken cancellationToken = default) =>
        new(OpenDbConnection());

    /// <summary>Closes the driver's pooled connections.</summary>
    protected override void Dispose(bool disposing)
    {
        using var any = new SqliteConnection(ConnectionString);
        SqliteConnection.ClearPool(any);
        base.Dispose(disposing);
    }
}
