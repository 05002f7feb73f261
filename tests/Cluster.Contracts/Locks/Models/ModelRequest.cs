using Cluster.Locks.RabbitMq;

namespace Cluster.Contracts.Locks;

/// <summary>A request from a client to the broker.</summary>
internal sealed record ModelRequest(
    bool Consume = false, bool Close = false, ulong? Acknowledge = null, ulong? Return = null, TurnMessage? Publish = null);
