namespace Cluster.Storage;

/// <summary>Registered if SQLite lists the silos, which are then all on this machine.</summary>
internal sealed class SqliteMembership(SqliteClusterDatabase database)
{
    /// <summary>It is named like the database's own side files, which no query can read.</summary>
    public string SecretPath { get; } = $"{database.FilePath}-secret";
}
