namespace Cluster.Silo.Storage;

/// <summary>
/// The format in which this version stores, as a number that rises with each change that an earlier version could not work with or has to
/// be migrated. What has no format recorded is of format 1, or new.
/// </summary>
/// <remarks>
/// 1: the first release. 2: rows of grain states name their owner. 3: shards of registers have a floor of versions.
/// </remarks>
internal static class StorageFormat
{
    /// <summary>What a silo records as it starts. Silos of earlier releases still work beside it.</summary>
    public const int Current = 2;

    /// <summary>Recorded in grain storage before the first shard gets a floor, which happens only when all silos know it.</summary>
    public const int WithFloors = 3;

    /// <param name="found">The format that is recorded.</param>
    /// <param name="what">What has it, as the subject of a sentence.</param>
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
