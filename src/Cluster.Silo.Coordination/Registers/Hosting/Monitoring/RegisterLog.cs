using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Registers.Hosting;

internal static partial class RegisterLog
{
    public static ThrottledLogger Throttled(this ILogger logger) => new(logger);

    [LoggerMessage(1, LogLevel.Warning, "No snapshot of the registers could be saved; the log grows until one can.")]
    public static partial void SnapshotFailed(this ThrottledLogger logger, Exception exception);

    [LoggerMessage(2, LogLevel.Debug, "{Calls} requests to the replicas of {Silo} got no answer.")]
    public static partial void CallsLost(this ILogger logger, Exception exception, int calls, string silo);

    [LoggerMessage(3, LogLevel.Error, "The replica of register shard {Shard} cannot answer.")]
    public static partial void ReplicaFailed(this ThrottledLogger logger, Exception exception, int shard);

    [LoggerMessage(4, LogLevel.Information, "{Count} register shards get new members: {Members}.")]
    public static partial void Reconfiguring(this ILogger logger, int count, string members);

    [LoggerMessage(5, LogLevel.Information, "{Count} register shards are active with their new members.")]
    public static partial void Activated(this ILogger logger, int count);

    [LoggerMessage(6, LogLevel.Warning, "Register configurations could not be maintained; trying again.")]
    public static partial void MasterFailed(this ThrottledLogger logger, Exception exception);

    [LoggerMessage(EventId = 7, Message = "Registers are not served. {Reason}")]
    public static partial void NotServed(this ILogger logger, LogLevel level, string reason);

    [LoggerMessage(8, LogLevel.Warning, "The record of register configurations cannot be read; trying again.")]
    public static partial void MapUnreadable(this ThrottledLogger logger, Exception exception);

    [LoggerMessage(9, LogLevel.Warning,
        "{Silo} is stopping before {Shards} register shards were handed off; they may lack a majority until it is back. "
        + "Keep its disk. To remove it for good, start it again and run 'cluster leave' first.")]
    public static partial void LeavesBehind(this ILogger logger, string silo, int shards);

    [LoggerMessage(10, LogLevel.Debug, "A page of register shard {Shard} could not be fetched from {Silo}.")]
    public static partial void FetchFailed(this ILogger logger, Exception exception, int shard, string silo);

    [LoggerMessage(11, LogLevel.Warning, "The replica of register shard {Shard} could not catch up; retrying when the master asks again.")]
    public static partial void JoinFailed(this ThrottledLogger logger, Exception exception, int shard);

    [LoggerMessage(12, LogLevel.Debug, "{Silo} could not be notified of register configurations.")]
    public static partial void NotTold(this ILogger logger, Exception exception, string silo);

    [LoggerMessage(13, LogLevel.Debug, "{Silo} did not report the contents of its replicas.")]
    public static partial void NotInspected(this ILogger logger, Exception exception, string silo);

    [LoggerMessage(14, LogLevel.Warning, "For a drill, messages about registers to {Silos} are dropped for up to {Duration}.")]
    public static partial void LinksCut(this ILogger logger, string silos, TimeSpan duration);

    [LoggerMessage(15, LogLevel.Information, "Messages about registers reach all silos again.")]
    public static partial void LinksHealed(this ILogger logger);

    [LoggerMessage(16, LogLevel.Warning, "The partition drill ended early.")]
    public static partial void DrillFailed(this ILogger logger, Exception exception);

    [LoggerMessage(18, LogLevel.Warning, "The lost or disputed register map was resolved. These silos hold registers: {Silos}.")]
    public static partial void MapSettled(this ILogger logger, string silos);

    [LoggerMessage(19, LogLevel.Warning,
        "{Silos} joined with a register map that is not the cluster's. Registers are not served until the conflict is resolved.")]
    public static partial void MapDisputed(this ILogger logger, string silos);

    [LoggerMessage(30, LogLevel.Warning, "The log's position cannot be compared with grain storage or saved there; trying again.")]
    public static partial void MarkNotKept(this ThrottledLogger logger, Exception exception);

    [LoggerMessage(31, LogLevel.Error, "The disk has no room for the map of registers; trying again.")]
    public static partial void MapNotKept(this ThrottledLogger logger, Exception exception);

    [LoggerMessage(33, LogLevel.Debug, "The writes that the replica of register shard {Shard} missed could not be fetched; trying again.")]
    public static partial void MissedNotFetched(this ILogger logger, Exception exception, int shard);

    [LoggerMessage(32, LogLevel.Warning, "The log in {Folder} ends with record {Last}, but had reached {Known}: it is an older copy, "
        + "or was damaged. Its replicas catch up from the others before they vote.")]
    public static partial void LogIsOld(this ILogger logger, string folder, long last, long known);
}
