using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.Logging;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Cluster.Locks.RabbitMq;

/// <summary>
/// Declares the queues of locks. An existing queue is used as it is, whatever its type; the options decide only about new ones. So a lock
/// never has two queues, which two processes could hold at the same time.
/// </summary>
/// <param name="isQuorum">Whether new locks get quorum queues; null to decide by the broker's version.</param>
/// <param name="logger">Receives warnings about queues that an operator should change.</param>
/// <param name="isVersion4">Whether the broker is RabbitMQ 4 or later; null to ask it.</param>
internal sealed class LockQueues(bool? isQuorum, ILogger logger, bool? isVersion4 = null)
{
    /// <summary>The queues that this process has found to be of a different kind than it would create.</summary>
    private readonly ConcurrentDictionary<string, QueueKind> _others = [];

    /// <summary>Declares the queue on a channel of its own.</summary>
    /// <remarks>
    /// A passive declaration would not do: this one also makes sure that the queue has a single active consumer.
    /// </remarks>
    public async Task<OpenQueue> OpenAsync(Connections connections, string queue)
    {
        List<QueueKind>? kinds = null;
        for (var i = 0; ; i++)
        {
            var (connection, channel) = await connections.OpenChannelAsync().ConfigureAwait(false);
            kinds ??= Kinds(queue, connection);
            try
            {
                var declared = await channel.QueueDeclareAsync(
                    queue, durable: true, exclusive: false, autoDelete: false, Arguments(kinds[i], connection)).ConfigureAwait(false);
                if (i > 0)
                    Remember(queue, kinds[i], connection);
                return new OpenQueue(queue, kinds[i], connection, channel, declared.MessageCount, declared.ConsumerCount);
            }
            catch (OperationInterruptedException e) when (BrokerFailure.IsOfAnotherKind(e) && i < kinds.Count - 1)
            {
                // The broker has closed the channel.
                await channel.DisposeAsync().ConfigureAwait(false);
            }
            catch
            {
                await channel.DisposeAsync().ConfigureAwait(false);
                throw;
            }
        }
    }

    /// <summary>
    /// The kinds to declare the queue as, in this order, until the broker accepts one. The first one creates a queue that does not exist.
    /// </summary>
    private List<QueueKind> Kinds(string queue, IConnection connection)
    {
        List<QueueKind> kinds = isQuorum ?? IsVersion4(connection)
            ? [QueueKind.Quorum, QueueKind.Classic, QueueKind.LimitedQuorum]
            : [QueueKind.Classic, QueueKind.Quorum, QueueKind.LimitedQuorum];
        if (_others.TryGetValue(queue, out var known))
        {
            kinds.Remove(known);
            kinds.Insert(0, known);
        }

        return kinds;
    }

    /// <summary>These must not change: the broker refuses a declaration whose arguments differ from those of the existing queue.</summary>
    private Dictionary<string, object?> Arguments(QueueKind kind, IConnection connection)
    {
        var arguments = new Dictionary<string, object?>
        {
            ["x-single-active-consumer"] = true,
            ["x-queue-type"] = kind == QueueKind.Classic ? "classic" : "quorum",
        };

        // By default, RabbitMQ 4 drops a quorum queue's message after 20 requeues. A token must never be dropped.
        if (kind == QueueKind.Quorum && IsVersion4(connection))
            arguments["x-delivery-limit"] = -1;
        return arguments;
    }

    private bool IsVersion4(IConnection connection) =>
        isVersion4
        ?? (connection.ServerProperties?.TryGetValue("version", out var version) == true && version is byte[] text
            && Version.TryParse(Encoding.UTF8.GetString(text).Split('-')[0], out var parsed) && parsed.Major >= 4);

    private void Remember(string queue, QueueKind kind, IConnection connection)
    {
        if (_others.TryAdd(queue, kind) && kind == QueueKind.LimitedQuorum && IsVersion4(connection))
            logger.HasDeliveryLimit(queue);
    }
}
