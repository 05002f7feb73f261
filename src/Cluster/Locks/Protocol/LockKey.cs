namespace Cluster.Locks.Protocol;

/// <summary>Identifies a lock or semaphore. A lock and a semaphore with the same name are unrelated.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockKey")]
internal readonly record struct LockKey([property: Id(0)] string Name, [property: Id(1)] bool IsSemaphore)
{
    public override string ToString() => IsSemaphore ? $"semaphore {Name}" : Name;
}
