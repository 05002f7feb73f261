namespace Cluster.Formats;

/// <summary>A column whose value is in the name of a folder, such as <c>year=2024</c>.</summary>
/// <param name="Name">The name of the column.</param>
/// <param name="Value">Its value for all rows below the folder; null for a missing value.</param>
internal readonly record struct HivePartition(string Name, string? Value);

/// <summary>Reads the <c>key=value</c> folders in which Hive, Spark, pyarrow and DuckDB write partitioned tables.</summary>
internal static class HivePartitions
{
    /// <summary>Returns the partition columns in a file's path, outermost first. If a key repeats, the outer folder wins.</summary>
    public static IReadOnlyList<HivePartition> Of(string file)
    {
        var partitions = new List<HivePartition>();
        foreach (var folder in file.Split('/', Path.DirectorySeparatorChar)[..^1])
        {
            if (TryParse(folder, out var partition) && !partitions.Exists(outer => outer.Name == partition.Name))
                partitions.Add(partition);
        }

        return partitions;
    }

    /// <summary>Parses a folder name. Special characters are percent-encoded, as in <c>%2F</c>; a plus sign is literal.</summary>
    public static bool TryParse(string folder, out HivePartition partition)
    {
        if (folder.Split('=') is not [{ Length: > 0 } name, var value])
        {
            partition = default;
            return false;
        }

        // DuckDB reads NULL as missing, in any case; the others write the long form.
        var isNull = value == "__HIVE_DEFAULT_PARTITION__" || value.Equals("NULL", StringComparison.OrdinalIgnoreCase);
        partition = new HivePartition(Uri.UnescapeDataString(name), isNull ? null : Uri.UnescapeDataString(value));
        return true;
    }
}
