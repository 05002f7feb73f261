using Microsoft.Extensions.Logging;

namespace Cluster.Transactions.Postgres;

internal static partial class PostgresTransactionRecoveryLog
{
    [LoggerMessage(LogLevel.Information, "The orphaned prepared transaction {Name} was {Outcome}.")]
    public static partial void Recovered(this ILogger logger, string name, string outcome);

    [LoggerMessage(LogLevel.Warning, "The orphaned prepared transaction {Name} could not be finished, and keeps its locks; retrying.")]
    public static partial void NotRecovered(this ILogger logger, Exception failure, string name);

    [LoggerMessage(LogLevel.Warning, "Recovery of prepared transactions in database {Database} failed; retrying.")]
    public static partial void RecoveryInterrupted(this ILogger logger, Exception failure, string database);
}
