using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Storage.Log;

internal sealed partial class WriteAheadLog
{
    [LoggerMessage(
        Level = LogLevel.Information, Message = "Log {Path} opened at record {Last} (snapshot through {Snapshot}, new: {Created})")]
    private static partial void LogOpened(ILogger logger, string path, long last, long snapshot, bool created);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Log {Path}: cut {Bytes} bytes of a batch that a crash interrupted; continuing after record {Last}")]
    private static partial void LogTailCut(ILogger logger, string path, long bytes, long last);

    [LoggerMessage(Level = LogLevel.Critical, Message = "Log {Path} failed and rejects appends until it is reopened")]
    private static partial void LogPoisoned(ILogger logger, string path, Exception exception);

    [LoggerMessage(Level = LogLevel.Error, Message = "Log {Path}: no room for {Records} records; they were refused")]
    private static partial void LogFull(ILogger logger, string path, int records, Exception exception);

    [LoggerMessage(Level = LogLevel.Error, Message = "Log {Path}: the disk is full; writes resume when there is space. {Error}")]
    private static partial void LogWaitsForRoom(ILogger logger, string path, string error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Log {Path} has room again")]
    private static partial void LogHasRoom(ILogger logger, string path);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Log {Path}: snapshot through record {Through} saved, {Segments} segments dropped")]
    private static partial void LogSnapshotSaved(ILogger logger, string path, long through, int segments);
}
