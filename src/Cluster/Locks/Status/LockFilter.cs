namespace Cluster.Locks;

/// <summary>Conditions that select among the locks and semaphores in use. A property that is not set matches all of them.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockFilter")]
public sealed record LockFilter
{
    /// <summary>Gets the substring to find in the name, or in the process or owner of a holder or waiter. Case-insensitive.</summary>
    [Id(0)]
    public string? Text { get; init; }

    /// <summary>Gets whether to match only semaphores (true) or only locks (false).</summary>
    [Id(1)]
    public bool? IsSemaphore { get; init; }

    /// <summary>Gets whether to match only locks with waiters (true) or only locks without (false).</summary>
    [Id(2)]
    public bool? IsWaitedFor { get; init; }

    /// <summary>Gets the prefix that the name must have. Case-sensitive.</summary>
    [Id(3)]
    public string? Prefix { get; init; }
}
