namespace Cluster.Silo.Registers.Protocol;

/// <summary>Asks a member of the last active configuration for a page of its registers.</summary>
/// <param name="Epoch">The configuration that the asker joins.</param>
/// <param name="SourceEpoch">The last active configuration, for which the answerer must be complete.</param>
/// <param name="After">The last name of the page before, or null for the first page.</param>
/// <param name="Limit">How many registers a page has; a shorter page is the last.</param>
/// <param name="Incarnation">The disk of the member that is meant. 0 from silos of 0.1.0, which do not say.</param>
/// <param name="Leaf">The first leaf of the page. Null from earlier releases, which use <paramref name="After"/> and the limit.</param>
/// <param name="Digests">The digests of the asker's leaves, so that equal ones are not sent; null when it has no registers.</param>
/// <param name="WeakOrigin">Set to ask for weaker values, in place of strong ones: the origin of a sweep, else 0.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.FetchRequest")]
internal sealed record FetchRequest(
    [property: Id(0)] long Epoch,
    [property: Id(1)] long SourceEpoch,
    [property: Id(2)] string? After,
    [property: Id(3)] int Limit,
    [property: Id(4)] ulong Incarnation = 0,
    [property: Id(20)] int? Leaf = null,
    [property: Id(21)] ulong[]? Digests = null,
    [property: Id(22)] long? WeakOrigin = null);
