using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Locks;

internal static partial class LockHostLog
{
    [LoggerMessage(
        1, LogLevel.Information, "Lock shard {Shard} is active here in epoch {Epoch}; {Clients} clients, handed over: {HandedOver}.")]
    public static partial void Took(this ILogger logger, int shard, long epoch, int clients, bool handedOver);

    [LoggerMessage(2, LogLevel.Information, "Lock shard {Shard} was handed over in epoch {Epoch} with {Claims} claims.")]
    public static partial void HandedOver(this ILogger logger, int shard, long epoch, int claims);

    [LoggerMessage(
        3, LogLevel.Warning, "Lock shard {Shard} of epoch {Epoch} could not be handed over; its successor will run crash recovery.")]
    public static partial void HandOverFailed(this ILogger logger, Exception exception, int shard, long epoch);

    [LoggerMessage(
        4, LogLevel.Warning, "Lock shard {Shard} of epoch {Epoch} was replaced by another activation, of epoch {Successor}; it stops.")]
    public static partial void Replaced(this ILogger logger, int shard, long epoch, long successor);

    [LoggerMessage(5, LogLevel.Warning, "The record of lock shard {Shard} cannot be read or written; trying again.")]
    public static partial void StorageFailed(this ILogger logger, Exception exception, int shard);

    [LoggerMessage(6, LogLevel.Warning, "The lock {Name} was forced open by {By} ({Reason}); it was held by {Holders}.")]
    public static partial void Broken(this ILogger logger, string name, string by, string reason, string holders);

    [LoggerMessage(7, LogLevel.Warning, "Resolved a deadlock at lock shard {Shard}: {Cycle}.")]
    public static partial void Deadlock(this ILogger logger, int shard, string cycle);

    [LoggerMessage(8, LogLevel.Information,
        "Deadlock detection got no response from {Who}; its locks are skipped until the next scan.")]
    public static partial void NoAnswer(this ILogger logger, Exception exception, string who);

    [LoggerMessage(9, LogLevel.Information, "The records of all lock shards are kept in {Home}.")]
    public static partial void RecordsKept(this ILogger logger, string home);

    [LoggerMessage(10, LogLevel.Warning, "Failed to record lock shard epochs in grain storage or the registers; retrying.")]
    public static partial void RecordsNotCompared(this ILogger logger, Exception exception);

    [LoggerMessage(
        11, LogLevel.Warning, "The record of lock shard {Shard} was lost or restored. Epoch {Epoch} grants after {Wait}.")]
    public static partial void TookAfterLoss(this ILogger logger, int shard, long epoch, TimeSpan wait);

    [LoggerMessage(12, LogLevel.Warning, "Lock shard {Shard} is in epoch {Epoch}. After epoch {Last} it can grant no more locks.")]
    public static partial void EpochsRunLow(this ILogger logger, int shard, long epoch, long last);

    [LoggerMessage(13, LogLevel.Warning, "Only two silos hold the records of locks. If either crashes, no lock is granted until it is "
        + "back. Add a third silo, or set Cluster:Locks:KeepInRegisters to false and restart the two one after the other.")]
    public static partial void OnlyTwoSilos(this ILogger logger);
}
