using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Transactions.Outbox;

internal static partial class OutboxLog
{
    [LoggerMessage(1, LogLevel.Warning, "Delivery of transaction message {Key} failed, and will be retried. {Reason}")]
    public static partial void NotTaken(this ILogger logger, Exception exception, string key, string reason);
}
