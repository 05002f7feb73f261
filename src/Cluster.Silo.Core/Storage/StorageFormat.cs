namespace Cluster.Silo.Storage;

/// <summary>
/// The storage format number. It increases with each release that stores something which earlier ones would misread. Storage without a
/// recorded format is either new or of format 1. docs/operations/storage.md lists the formats.
/// </summary>
internal static class StorageFormat
{
    public const int Current = 4;

    /// <summary>The last format that changed the tables of grain storage. Each format up to it has a script.</summary>
    public const int OfTables = 2;

    /// <param name="found">The format that is recorded.</param>
    /// <param name="what">Describes the storage, as the subject of the error message.</param>
    public static void ThrowIfNewer(int found, string what)
    {
        if (found > Current)
        {
            throw new ClusterException(
                $"{what} has storage format {found}, which a later version of Cluster wrote; " +
                $"this version knows the formats up to {Current}. " +
                "Start the silo with that later version, or give it other storage.");
        }
    }
}
