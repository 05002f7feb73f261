namespace Cluster.Locks.Protocol;

/// <summary>A lock's exclusive holder.</summary>
/// <param name="IsKnown">False while the holder may be a client that has yet to check in with a new activation.</param>
/// <param name="Token">The fencing token, or 0 if there is no holder.</param>
/// <param name="Client">The client process.</param>
/// <param name="OwnerName">The name of the owner.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.HolderNews")]
internal sealed record HolderNews(
    [property: Id(0)] bool IsKnown,
    [property: Id(1)] long Token,
    [property: Id(2)] string? Client,
    [property: Id(3)] string? OwnerName)
{
    public Leader? ToLeader() => Token == 0 ? null : new Leader(OwnerName ?? Client!, Client!, Token);
}
