using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Locks;

internal static partial class LifeWatchLog
{
    [LoggerMessage(1, LogLevel.Warning, "Failed to notify the watching grain that the holder of {LifeLock} is gone; retrying.")]
    public static partial void NotTold(this ILogger logger, Exception exception, string lifeLock);
}
