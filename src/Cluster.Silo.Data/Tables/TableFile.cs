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
    /// <summary>The rows that the file has and the table has not. Silos send each other only new files, which have none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [field: NonSerialized]
    public DeletionVector? Deleted { get; init; }

    /// <summary>Includes the deleted rows.</summary>
    [JsonIgnore]
    public long? Rows => FileStatistics.RowsOf(Statistics);

    [JsonIgnore]
    public long? LiveRows => Rows - (Deleted?.Cardinality ?? 0);

    /// <summary>Describes the files that hold the deletion vectors of some data files. Their length is unknown, and given as 0.</summary>
    public static IEnumerable<TableFile> VectorsOf(IEnumerable<TableFile> files) => files.Select(file => file.Deleted?.FindPath())
        .OfType<string>().Distinct().Select(path => new TableFile(path, 0, new Dictionary<string, string?>(), null));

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
