namespace Cluster.Silo.Registers.Protocol;

/// <summary>Asks a member of the last active configuration for a page of its registers.</summary>
/// <param name="Epoch">The configuration that the requester joins.</param>
/// <param name="SourceEpoch">The last active configuration, with which the source must have caught up.</param>
/// <param name="Incarnation">The expected identity of the source's disk.</param>
/// <param name="Leaf">The first leaf of the page.</param>
/// <param name="Digests">The requester's leaf digests, so that equal leaves are skipped; null if it has no registers.</param>
/// <param name="WeakOrigin">Set to ask for weaker values, in place of strong ones: the origin of a sweep, else 0.</param>
/// <param name="WithCollections">Whether counters, sets and maps come with the weaker values.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.FetchRequest")]
internal sealed record FetchRequest(
    [property: Id(0)] long Epoch,
    [property: Id(1)] long SourceEpoch,
    [property: Id(2)] ulong Incarnation,
    [property: Id(3)] int Leaf = 0,
    [property: Id(4)] ulong[]? Digests = null,
    [property: Id(5)] long? WeakOrigin = null,
    [property: Id(6)] bool WithCollections = false);

/// <summary>A page of a sealed replica's registers, or a refusal.</summary>
/// <param name="Answer">The outcome of the request.</param>
/// <param name="Evidence">Whether the replica may have forgotten something.</param>
/// <param name="IsLast">Whether no page follows.</param>
/// <param name="Packed">The page by leaves, see <see cref="TransferPages"/>; null in a refusal.</param>
/// <param name="Next">The first leaf of the next page.</param>
/// <param name="Floor">See <see cref="RegisterReplica.Floor"/>; null in a refusal.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.FetchResponse")]
internal sealed record FetchResponse(
    [property: Id(0)] FetchAnswer Answer,
    [property: Id(1)] Evidence Evidence = Evidence.Unknown,
    [property: Id(2)] bool IsLast = false,
    [property: Id(3)] byte[]? Packed = null,
    [property: Id(4)] int Next = 0,
    [property: Id(5)] Versioned? Floor = null);

/// <summary>The outcome of a <see cref="FetchRequest"/>.</summary>
internal enum FetchAnswer
{
    Page,

    /// <summary>The source knows a later configuration.</summary>
    StaleEpoch,

    /// <summary>The source is empty or missed the source configuration, so it cannot supply that configuration's data.</summary>
    Incomplete,
}
