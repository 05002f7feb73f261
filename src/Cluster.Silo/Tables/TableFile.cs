using System.Text.Json.Serialization;

namespace Cluster.Silo.Tables;

/// <summary>A Parquet file of a table. It lacks the partition columns, and any other column that it lacks is null.</summary>
/// <param name="Path">The key below the table's location, without the log's escaping.</param>
/// <param name="Length">The size in bytes.</param>
/// <param name="PartitionValues">The text of each partition column's value.</param>
/// <param name="Statistics">Delta Lake's JSON, if the writer gave any.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Tables.TableFile")]
internal sealed record TableFile(string Path, long Length, IReadOnlyDictionary<string, string?> PartitionValues, string? Statistics)
{
    /// <summary>The rows that another engine has deleted. Only files that Cluster writes are sent or stored, and they have none.</summary>
    [JsonIgnore]
    [field: NonSerialized]
    public DeletionVector? Deleted { get; init; }

    /// <summary>Includes the deleted rows.</summary>
    [JsonIgnore]
    public long? Rows => FileStatistics.RowsOf(Statistics);

    /// <summary>Bounds that a reader may rely on to skip the file.</summary>
    public ColumnRange RangeOf(TableColumn column)
    {
        if (!PartitionValues.TryGetValue(column.Name, out var text))
            return FileStatistics.RangeOf(Statistics, column);

        var value = text is null ? null : TableValues.Parse(column.Type, text);
        return new(value, value, text is null ? Rows : 0);
    }
}

/// <summary>Inclusive bounds of a column's values (see <see cref="TableValues"/>), and its count of nulls. Null means unknown.</summary>
internal readonly record struct ColumnRange(object? Min, object? Max, long? Nulls);
