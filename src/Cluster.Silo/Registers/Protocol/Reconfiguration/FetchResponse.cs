namespace Cluster.Silo.Registers.Protocol;

/// <summary>A page of a sealed replica's registers.</summary>
/// <param name="Answer">What became of the request.</param>
/// <param name="Epoch">The replica's epoch.</param>
/// <param name="Registers">The page in the order of names, between silos of which one is of an earlier release.</param>
/// <param name="IsLast">Whether no page follows.</param>
/// <param name="Recall">Whether the replica may have forgotten something.</param>
/// <param name="Packed">The page by leaves, see <see cref="TransferPages"/>.</param>
/// <param name="Next">The first leaf of the next page.</param>
/// <param name="Floor">See <see cref="RegisterReplica.Floor"/>.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.FetchResponse")]
internal sealed record FetchResponse(
    [property: Id(0)] FetchAnswer Answer,
    [property: Id(1)] long Epoch,
    [property: Id(2)] IReadOnlyList<KeyValuePair<string, RegisterState>> Registers,
    [property: Id(3)] bool IsLast,
    [property: Id(4)] Recall Recall = Recall.Untold,
    [property: Id(20)] byte[]? Packed = null,
    [property: Id(21)] int Next = 0,
    [property: Id(22)] Versioned? Floor = null);
