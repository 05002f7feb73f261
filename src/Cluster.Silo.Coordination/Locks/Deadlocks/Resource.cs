namespace Cluster.Silo.Locks.Deadlocks;

/// <summary>A lock, a semaphore, or an item of a transaction participant.</summary>
/// <param name="Home">Identifies the shard or participant that manages it.</param>
/// <param name="Name">The display name.</param>
internal readonly record struct Resource(object Home, string Name)
{
    public override string ToString() => Name;
}
