using Microsoft.Extensions.Logging;

namespace Cluster.Transactions.Watching;

internal static partial class CoordinatorWatchLog
{
    [LoggerMessage(4, LogLevel.Debug, "Failed to report the status of {Transactions} transactions.")]
    public static partial void ReportLost(this ILogger logger, Exception exception, int transactions);
}
