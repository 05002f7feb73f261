namespace Cluster.Streams;

/// <summary>A sink that appends one row per item to a Delta Lake table, exactly once. It merges its small files as it runs.</summary>
/// <param name="Table">The table's name. A missing table is created with a column for each property of the items.</param>
/// <param name="PartitionBy">The partition columns of a new table. An existing table keeps its own.</param>
public sealed record TableOutput<T>(string Table, IReadOnlyList<string>? PartitionBy = null) : StreamSink<T>, ITableOutput;

/// <summary>A <see cref="TableOutput{T}"/> of any item type.</summary>
internal interface ITableOutput
{
    string Table { get; }

    IReadOnlyList<string>? PartitionBy { get; }
}
