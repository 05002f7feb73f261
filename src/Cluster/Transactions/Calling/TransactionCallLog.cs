using Microsoft.Extensions.Logging;

namespace Cluster.Transactions.Calling;

internal static partial class TransactionCallLog
{
    [LoggerMessage(1, LogLevel.Debug, "Failed to send {Calls} requests to transaction participants.")]
    public static partial void CallsLost(this ILogger logger, Exception exception, int calls);

    [LoggerMessage(2, LogLevel.Warning, "Participant {Participant} failed to prepare, commit or abort transaction {Transaction}.")]
    public static partial void ParticipantFailed(this ILogger logger, Exception exception, string participant, string transaction);

    [LoggerMessage(3, LogLevel.Debug, "Failed to submit {Calls} declared transactions.")]
    public static partial void SubmissionLost(this ILogger logger, Exception exception, int calls);

    [LoggerMessage(4, LogLevel.Error, "A batch of {Count} messages for participants of transactions failed.")]
    public static partial void WorkFailed(this ILogger logger, Exception exception, int count);

    [LoggerMessage(7, LogLevel.Debug, "A grain call that came over a link could not be read. Its client sends it through a gateway.")]
    public static partial void DirectCallRefused(this ILogger logger, Exception exception);
}
