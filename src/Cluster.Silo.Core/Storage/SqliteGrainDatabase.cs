using System.Data.Common;
using Cluster.Storage;
using Microsoft.Data.Sqlite;

namespace Cluster.Silo.Storage;

/// <summary>Grain states in an SQLite file.</summary>
internal sealed class SqliteGrainDatabase(string name, string connectionString) : GrainDatabase(name), IDisposable
{
    private const int Busy = 5;
    private const int Locked = 6;

    private readonly SqliteDataSource _source = new(connectionString);

    public override string Kind => "SQLite";

    public override DbDataSource Source => _source;

    protected override string Dialect => "sqlite";

    public override async Task UpgradeAsync(CancellationToken cancellationToken)
    {
        await using var connection = _source.Create();
        await ExecuteAsync(connection, null, "PRAGMA journal_mode = WAL", cancellationToken);
        await using var transaction = connection.BeginTransaction(deferred: false);
        await UpgradeAsync(connection, transaction, cancellationToken);
        await transaction.CommitAsync(cancellationToken);
    }

    public override ValueTask<DbTransaction> BeginSnapshotAsync(DbConnection connection, CancellationToken cancellationToken) =>
        new(((SqliteConnection)connection).BeginTransaction(deferred: true));

    public void Dispose() => _source.Dispose();

    public override bool IsTransient(DbException failure) => failure is SqliteException { SqliteErrorCode: Busy or Locked };
}
