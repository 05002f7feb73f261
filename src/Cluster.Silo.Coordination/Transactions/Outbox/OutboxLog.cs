using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Transactions.Outbox;

internal static partial class OutboxLog
{
    [LoggerMessage(1, LogLevel.Warning, "Delivery of transaction message {Key} failed; retrying until it succeeds.")]
    public static partial void NotTaken(this ILogger logger, Exception exception, string key);
}
