namespace Cluster.Silo.Registers.Protocol;

/// <summary>Asks a member of the last active configuration for a page of its registers.</summary>
/// <param name="Epoch">The configuration that the requester joins.</param>
/// <param name="SourceEpoch">The last active configuration, with which the source must have caught up.</param>
/// <param name="After">The last name of the page before, or null for the first page.</param>
/// <param name="Limit">How many registers a page has; a shorter page is the last.</param>
/// <param name="Incarnation">The expected identity of the source's disk. Silos of 0.1.0 send 0.</param>
/// <param name="Leaf">
/// The first leaf of the page. Compatibility(0.2.0): Null from earlier releases, which use <paramref name="After"/> and the limit.
/// </param>
/// <param name="Digests">The requester's leaf digests, so that equal leaves are skipped; null if it has no registers.</param>
/// <param name="WeakOrigin">Set to ask for weaker values, in place of strong ones: the origin of a sweep, else 0.</param>
/// <param name="WithCollections">Whether counters, sets and maps come with the weaker values. Silos of 0.3.0 ignore it.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.FetchRequest")]
internal sealed record FetchRequest(
    [property: Id(0)] long Epoch,
    [property: Id(1)] long SourceEpoch,
    [property: Id(2)] string? After,
    [property: Id(3)] int Limit,
    [property: Id(4)] ulong Incarnation = 0,
    [property: Id(20)] int? Leaf = null,
    [property: Id(21)] ulong[]? Digests = null,
    [property: Id(22)] long? WeakOrigin = null,
    [property: Id(23)] bool WithCollections = false);

/// <summary>A page of a sealed replica's registers.</summary>
/// <param name="Answer">The outcome of the request.</param>
/// <param name="Epoch">The replica's epoch.</param>
/// <param name="Registers">The page in name order. Compatibility(0.2.0): Used only if either silo runs an earlier release.</param>
/// <param name="IsLast">Whether no page follows.</param>
/// <param name="Evidence">Whether the replica may have forgotten something.</param>
/// <param name="Packed">The page by leaves, see <see cref="TransferPages"/>.</param>
/// <param name="Next">The first leaf of the next page.</param>
/// <param name="Floor">See <see cref="RegisterReplica.Floor"/>.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.FetchResponse")]
internal sealed record FetchResponse(
    [property: Id(0)] FetchAnswer Answer,
    [property: Id(1)] long Epoch,
    [property: Id(2)] IReadOnlyList<KeyValuePair<string, RegisterState>> Registers,
    [property: Id(3)] bool IsLast,
    [property: Id(4)] Evidence Evidence = Evidence.Unknown,
    [property: Id(20)] byte[]? Packed = null,
    [property: Id(21)] int Next = 0,
    [property: Id(22)] Versioned? Floor = null);

/// <summary>The outcome of a <see cref="FetchRequest"/>.</summary>
internal enum FetchAnswer
{
    Page,

    /// <summary>The source knows a later configuration.</summary>
    StaleEpoch,

    /// <summary>The source is empty or missed the source configuration, so it cannot supply that configuration's data.</summary>
    Incomplete,

    /// <summary>A page of a replica that may have forgotten something; <see cref="FetchResponse.Evidence"/> says why.</summary>
    DoubtedPage,
}
