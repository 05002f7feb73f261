using Cluster.Silo.Storage.Log;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Throttles errors that recur while their cause lasts; see <see cref="RepeatedErrors"/>.</summary>
internal static partial class RegisterLog
{
    public static void SnapshotFailed(this ILogger logger, Exception exception)
    {
        if (RepeatedErrors.Of(logger).IsDue(exception))
            LogSnapshotFailed(logger, exception);
    }

    public static void ReplicaFailed(this ILogger logger, Exception exception, int shard)
    {
        if (RepeatedErrors.Of(logger).IsDue(exception))
            LogReplicaFailed(logger, exception, shard);
    }

    public static void MasterFailed(this ILogger logger, Exception exception)
    {
        if (RepeatedErrors.Of(logger).IsDue(exception))
            LogMasterFailed(logger, exception);
    }

    public static void MapUnreadable(this ILogger logger, Exception exception)
    {
        if (RepeatedErrors.Of(logger).IsDue(exception))
            LogMapUnreadable(logger, exception);
    }

    public static void JoinFailed(this ILogger logger, Exception exception, int shard)
    {
        if (RepeatedErrors.Of(logger).IsDue(exception))
            LogJoinFailed(logger, exception, shard);
    }

    public static void MarkNotKept(this ILogger logger, Exception exception)
    {
        if (RepeatedErrors.Of(logger).IsDue(exception))
            LogMarkNotKept(logger, exception);
    }

    public static void MapNotKept(this ILogger logger, Exception exception)
    {
        if (RepeatedErrors.Of(logger).IsDue(exception))
            LogMapNotKept(logger, exception);
    }
}
