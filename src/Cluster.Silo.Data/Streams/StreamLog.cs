using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams;

internal static partial class StreamLog
{
    [LoggerMessage(1, LogLevel.Warning, "Stream {Stream}: a grain storage operation failed; trying again.")]
    public static partial void StorageFailed(this ILogger logger, Exception exception, string stream);

    [LoggerMessage(2, LogLevel.Warning,
        "Stream {Stream}: the obsolete document {Document} could not be deleted. It stays in the grain storage.")]
    public static partial void DocumentLeft(this ILogger logger, Exception exception, string stream, string document);

    [LoggerMessage(3, LogLevel.Error, "Stream {Stream}: its pipeline cannot run on this silo.")]
    public static partial void PipelineFailed(this ILogger logger, Exception exception, string stream);

    [LoggerMessage(4, LogLevel.Debug, "Stream {Stream}: silo {Silo} did not respond.")]
    public static partial void SiloDoesNotAnswer(this ILogger logger, Exception exception, string stream, string silo);

    [LoggerMessage(5, LogLevel.Error, "Stream {Stream}: its driver failed and will be restarted.")]
    public static partial void DrivingFailed(this ILogger logger, Exception exception, string stream);

    [LoggerMessage(6, LogLevel.Warning, "Stream {Stream}: a source or a sink failed; trying again.")]
    public static partial void Waiting(this ILogger logger, Exception exception, string stream);

    [LoggerMessage(7, LogLevel.Warning, "The check for streams without a driver failed; trying again.")]
    public static partial void WatchFailed(this ILogger logger, Exception exception);

    [LoggerMessage(8, LogLevel.Warning, "Stream {Stream}: the call to resume it failed; trying again.")]
    public static partial void ResumeFailed(this ILogger logger, Exception exception, string stream);

    [LoggerMessage(9, LogLevel.Warning, "Stream {Stream}: a sink has epoch {Published}, but grain storage has {Epoch}, "
        + "as after a restore.")]
    public static partial void SinksAhead(this ILogger logger, string stream, long published, long epoch);

    [LoggerMessage(10, LogLevel.Warning, "Stream {Stream}: {Losses}")]
    public static partial void EventsMissing(this ILogger logger, string stream, string losses);

    [LoggerMessage(11, LogLevel.Warning, "Stream {Stream}: its build cannot be loaded, so the types of its state are not recorded yet.")]
    public static partial void NotDescribed(this ILogger logger, Exception exception, string stream);
}
