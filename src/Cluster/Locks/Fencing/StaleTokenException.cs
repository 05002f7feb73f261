namespace Cluster.Locks.Fencing;

/// <summary>
/// Thrown when a resource rejects a fencing token because it has seen a newer one. The caller has lost the lock, and a later holder has
/// already used the resource. Nothing was changed. Reacquire the lock and read the resource again.
/// </summary>
[GenerateSerializer, Alias("Cluster.Locks.StaleTokenException")]
public sealed class StaleTokenException : ClusterException
{
    /// <summary>Initializes the exception with the resource and both tokens.</summary>
    public StaleTokenException(string resource, long token, long newest)
        : base(
            $"{resource} refuses the fencing token {token}, because it has seen {newest}, which is newer: "
            + $"the lock has had another holder since. Nothing was changed.")
    {
        Resource = resource;
        Token = token;
        Newest = newest;
    }

    /// <summary>Gets the name of the resource that rejected the token.</summary>
    [Id(0)]
    public string Resource { get; }

    /// <summary>Gets the rejected token.</summary>
    [Id(1)]
    public long Token { get; }

    /// <summary>Gets the newest token that the resource had seen.</summary>
    [Id(2)]
    public long Newest { get; }
}
