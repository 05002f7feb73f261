namespace Cluster.Streams;

/// <summary>
/// A source that reads the rows of a Delta Lake table, and then the rows that are appended to it. It stops reading, and reports why, at a
/// version that deletes or replaces rows. The silos need SQL's worker.
/// </summary>
/// <param name="Table">The table's name. Properties match its columns as they match the fields of JSON files.</param>
public sealed record TableRows<T>(string Table) : StreamSource<T>, ITableRows;

/// <summary>A <see cref="TableRows{T}"/> of any event type.</summary>
internal interface ITableRows
{
    string Table { get; }
}
