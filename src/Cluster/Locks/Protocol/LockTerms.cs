namespace Cluster.Locks.Protocol;

/// <summary>The parameters of a claim. All claims made through one lock object share an instance, to keep claims small.</summary>
/// <param name="Name">The name of the lock or semaphore.</param>
/// <param name="Mode">The requested mode.</param>
/// <param name="Permits">The number of semaphore permits, or 1 for a lock.</param>
/// <param name="Limit">The semaphore's total number of permits, or 1 for a lock.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LockTerms")]
internal sealed record LockTerms(
    [property: Id(0)] string Name,
    [property: Id(1)] LockMode Mode,
    [property: Id(2)] int Permits = 1,
    [property: Id(3)] int Limit = 1)
{
    public LockKey Key => new(Name, Mode == LockMode.Permits);
}
