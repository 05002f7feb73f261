using Microsoft.Extensions.Logging;

namespace Cluster.Locks.RabbitMq;

internal static partial class RabbitMqLocksLog
{
    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The broker did not confirm that this process still holds the lock {Name} (token {Token}). "
            + "The lock is lost when its lease ends without a confirmation.")]
    public static partial void NotRenewed(this ILogger logger, Exception reason, string name, long token);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The lock {Name} (token {Token}) was lost: {Why}.")]
    public static partial void Lost(this ILogger logger, string name, long token, string why);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The queue {Queue} dates from RabbitMQ 3, and RabbitMQ 4 removes a fencing token from it that 20 clients in a row could "
            + "not replace. Lift the limit with a policy: "
            + "rabbitmqctl set_policy cluster-locks '^{Queue}$' '{{\"delivery-limit\": -1}}' --apply-to quorum_queues")]
    public static partial void HasDeliveryLimit(this ILogger logger, string queue);
}
