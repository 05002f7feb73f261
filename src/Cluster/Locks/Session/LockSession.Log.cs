using Microsoft.Extensions.Logging;

namespace Cluster.Locks.Session;

internal static partial class LockSessionLog
{
    [LoggerMessage(1, LogLevel.Debug, "A batch of lock requests may not have arrived; resending to each shard separately.")]
    public static partial void NotSent(this ILogger logger, Exception exception);

    [LoggerMessage(2, LogLevel.Warning, "The lock {Name} was lost: {Reason}. {Detail}")]
    public static partial void Lost(this ILogger logger, string name, string reason, string? detail);

    [LoggerMessage(3, LogLevel.Warning,
        "Could not leave the barrier {Name} after a failed join; the other participants may see this one as lost.")]
    public static partial void NotLeft(this ILogger logger, Exception exception, string name);
}
