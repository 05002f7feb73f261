using System.Text.Json.Serialization;

namespace Cluster.Data;

/// <summary>What a job yields.</summary>
/// <param name="Total">The sum over all values: for a word count, how many words there are (empty words left out).</param>
/// <param name="Distinct">How many different keys there are (the empty word left out).</param>
/// <param name="Empty">The value of the empty key: for <see cref="WordDefinition.Space"/>, how many empty words there are; else 0.</param>
/// <param name="Top">The greatest entries, by value downwards, then by the key's bytes upwards.</param>
/// <param name="Sha256">
/// SHA-256, in lower-case hex, over the lines <c>key TAB value LF</c> of all entries but the empty key, sorted by the key's bytes:
/// two results are equal if and only if their hashes are.
/// </param>
/// <param name="Files">Files read.</param>
/// <param name="Bytes">Bytes read.</param>
/// <param name="Elapsed">From acceptance to the end.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.JobResult")]
public sealed record JobResult(
    [property: Id(0)] long Total,
    [property: Id(1)] long Distinct,
    [property: Id(2)] long Empty,
    [property: Id(3)] IReadOnlyList<JobEntry> Top,
    [property: Id(4)] string Sha256,
    [property: Id(5)] int Files,
    [property: Id(6)] long Bytes,
    [property: Id(7)] TimeSpan Elapsed)
{
    /// <summary>The items of a pipeline, compressed; null of other jobs and of pipelines that write a file.</summary>
    [Id(9), JsonInclude]
    internal byte[]? Rows { get; init; }

    [Id(8)]
    private readonly IReadOnlyList<string>? _warnings;

    /// <summary>
    /// What may be wrong with the result although the job succeeded: a line for each file that is not text in the encoding it was read in,
    /// or that has a totals row. At most 21 lines; the last one then says how many more files there are.
    /// </summary>
    public IReadOnlyList<string> Warnings
    {
        get => _warnings ?? [];
        init => _warnings = value;
    }
}
