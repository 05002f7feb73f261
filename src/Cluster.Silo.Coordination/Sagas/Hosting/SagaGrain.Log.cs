using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Sagas.Hosting;

internal static partial class SagaGrainLog
{
    [LoggerMessage(1, LogLevel.Information, "Saga {SagaId} ({Kind}) was taken over in state {State}.")]
    public static partial void TakenOver(this ILogger logger, string sagaId, string kind, string state);

    [LoggerMessage(2, LogLevel.Debug, "Saga {SagaId} ({Kind}) ended: {State}. {Failure}")]
    public static partial void Ended(this ILogger logger, string sagaId, string kind, string state, string? failure);

    [LoggerMessage(3, LogLevel.Warning, "Saga {SagaId}: attempt {Attempt} of {Operation} '{Step}' failed: {Error}")]
    public static partial void AttemptFailed(
        this ILogger logger, Exception? exception, string sagaId, int attempt, string operation, string step, string error);

    [LoggerMessage(4, LogLevel.Warning, "Saga {SagaId}: its record cannot be written or read; trying again.")]
    public static partial void StorageFailed(this ILogger logger, Exception exception, string sagaId);

    [LoggerMessage(5, LogLevel.Information, "Saga {SagaId}: another activation drives it; this one stops.")]
    public static partial void Fenced(this ILogger logger, string sagaId);

    [LoggerMessage(6, LogLevel.Error, "Saga {SagaId} cannot continue. {Problem}")]
    public static partial void Blocked(this ILogger logger, string sagaId, string problem);

    [LoggerMessage(7, LogLevel.Warning, "Shard {Shard} of the index of sagas cannot be updated; trying again.")]
    public static partial void IndexFailed(this ILogger logger, Exception exception, int shard);

    [LoggerMessage(8, LogLevel.Warning, "Saga {SagaId}: the message {Key} could not be delivered, and will be retried. {Reason}")]
    public static partial void MessageFailed(this ILogger logger, Exception exception, string sagaId, string key, string reason);

    [LoggerMessage(9, LogLevel.Warning, "Shard {Shard} could not be checked for sagas without a driver; trying again.")]
    public static partial void WatchFailed(this ILogger logger, Exception exception, int shard);

    [LoggerMessage(10, LogLevel.Warning, "Saga {SagaId}: the call to resume it failed; trying again.")]
    public static partial void ResumeFailed(this ILogger logger, Exception exception, string sagaId);

    [LoggerMessage(11, LogLevel.Error, "Saga {SagaId}: its driver failed and will be restarted.")]
    public static partial void DrivingFailed(this ILogger logger, Exception exception, string sagaId);

    [LoggerMessage(12, LogLevel.Information, "Saga {SagaId}: {Action} {Step} by {By}: {Reason}")]
    public static partial void Intervened(this ILogger logger, string sagaId, string action, string? step, string by, string reason);

    [LoggerMessage(13, LogLevel.Warning, "The finished sagas of shard {Shard} could not be moved to grain storage; trying again.")]
    public static partial void ArchiveFailed(this ILogger logger, Exception exception, int shard);

    [LoggerMessage(14, LogLevel.Warning, "An outbox handler failed on a message from another silo, which will retry it.")]
    public static partial void HandlerFailed(this ILogger logger, Exception exception);

    [LoggerMessage(15, LogLevel.Warning, "The list of this silo's outbox handlers cannot be stored; trying again.")]
    public static partial void NotSubscribed(this ILogger logger, Exception exception);
}
