using Cluster.Data.Pipelines;
using Cluster.Formats;

namespace Cluster.Silo.Files.Records;

/// <summary>Fills a property that has no column from a <c>key=value</c> folder name. The value is parsed like a CSV field.</summary>
internal static class FolderColumns
{
    /// <summary>Returns the folder that matches a property, or null. The outer folder wins a tie.</summary>
    public static HivePartition? Find(IReadOnlyList<HivePartition> partitions, string property) =>
        ColumnNames.Find(property, [.. partitions.Select(partition => partition.Name)], out _) is >= 0 and var found
            ? partitions[found]
            : null;

    /// <inheritdoc cref="Find(IReadOnlyList{HivePartition}, string)"/>
    public static HivePartition? Find(IReadOnlyList<HivePartition> partitions, BoundMember member) =>
        Find(partitions, member.NameIn(partitions.Select(partition => partition.Name)));

    /// <param name="partition">The folder.</param>
    /// <param name="type">The type of the property.</param>
    /// <param name="mayLack">Whether a string may be null.</param>
    /// <param name="path">The file, for errors.</param>
    /// <param name="record">The type of the records, for errors.</param>
    /// <exception cref="InputException">The value does not fit the property.</exception>
    public static object? ValueOf(HivePartition partition, Type type, bool mayLack, string path, Type record)
    {
        try
        {
            return CsvColumns.Read(type, mayLack, CsvRow.Of(partition.Value));
        }
        catch (CsvValueException e)
        {
            throw new InputException(
                $"The input file {path} does not fit {TypeNames.Of(record)} in its folder {partition.Name}=: {e.Message}");
        }
    }
}
