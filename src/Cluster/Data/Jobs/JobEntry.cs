namespace Cluster.Data;

/// <summary>A key and its value.</summary>
/// <param name="Key">The key, decoded as UTF-8. Invalid sequences appear as U+FFFD.</param>
/// <param name="Value">The reduced value. For a word count, this is the number of occurrences.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.JobEntry")]
public sealed record JobEntry([property: Id(0)] string Key, [property: Id(1)] long Value);
