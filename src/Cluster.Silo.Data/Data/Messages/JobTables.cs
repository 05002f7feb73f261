using Cluster.Silo.Tables;

namespace Cluster.Silo.Data.Messages;

/// <summary>The tables of a pipeline, as they were when its job was planned.</summary>
/// <param name="Read">The schema of each source that is a table, by the source's number.</param>
/// <param name="Write">The write that the job commits, or null.</param>
/// <param name="Written">The schema of that write.</param>
/// <param name="Warnings">Why tables that streams keep may be out of date.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.JobTables")]
internal sealed record JobTables(
    [property: Id(0)] IReadOnlyDictionary<int, TableSchema> Read,
    [property: Id(1)] TableWrite? Write,
    [property: Id(2)] TableSchema? Written,
    [property: Id(3)] string[]? Warnings = null);
