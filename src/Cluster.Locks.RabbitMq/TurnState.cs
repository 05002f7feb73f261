namespace Cluster.Locks.RabbitMq;

/// <summary>The state of an attempt to acquire a lock.</summary>
internal enum TurnState
{
    /// <summary>The consumer is not active yet, and has received nothing.</summary>
    Waiting,

    /// <summary>The consumer is active, and is reading the queue up to its probe.</summary>
    Draining,

    /// <summary>The consumer has published a higher token, and awaits its confirmation and delivery.</summary>
    Raising,

    /// <summary>The broker has stored and delivered the token, so the lock is held.</summary>
    Held,

    /// <summary>Another client has published an equal or higher token, so the lock is lost.</summary>
    Overtaken,
}
