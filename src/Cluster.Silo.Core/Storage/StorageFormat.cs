namespace Cluster.Silo.Storage;

/// <summary>
/// The storage format number. It increases with each change that needs a migration or that earlier versions cannot handle. Storage without
/// a recorded format is either new or of format 1.
/// </summary>
/// <remarks>
/// 1: the first release. 2: rows of grain states name their owner. 3: shards of registers have a floor of versions.
/// </remarks>
internal static class StorageFormat
{
    /// <summary>The format that a silo records at startup. It remains compatible with silos of earlier releases.</summary>
    public const int Current = 2;

    /// <summary>Recorded in grain storage before the first shard gets a floor, which happens only when all silos know it.</summary>
    public const int WithFloors = 3;

    /// <param name="found">The format that is recorded.</param>
    /// <param name="what">Describes the storage, as the subject of the error message.</param>
    public static void ThrowIfNewer(int found, string what)
    {
        if (found > WithFloors)
        {
            throw new ClusterException(
                $"{what} has storage format {found}, which a later version of Cluster wrote; " +
                $"this version knows the formats up to {WithFloors}. " +
                "Start the silo with that later version, or give it other storage.");
        }
    }
}
