namespace Cluster.PgWire;

/// <summary>The state of the world that a transaction reads.</summary>
/// <param name="Now">The time at which the transaction began.</param>
/// <param name="Versions">Under REPEATABLE READ, the version of each table by its folder. Otherwise null.</param>
/// <param name="ReadsOnlyTables">Whether files and the views of streams are refused, because they cannot be read as they were.</param>
internal sealed record Moment(DateTimeOffset Now, Dictionary<string, long>? Versions, bool ReadsOnlyTables);
