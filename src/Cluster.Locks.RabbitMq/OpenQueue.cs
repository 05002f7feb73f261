using RabbitMQ.Client;

namespace Cluster.Locks.RabbitMq;

/// <summary>A declared queue and its channel, with the counts of ready messages and consumers at declaration.</summary>
internal sealed record OpenQueue(string Name, QueueKind Kind, IConnection Connection, IChannel Channel, uint Messages, uint Consumers);
