using System.Text.Json.Serialization;

namespace Cluster.Data;

/// <summary>The result of a job.</summary>
/// <param name="Total">The sum of all values. For a word count, this is the number of words, excluding empty words.</param>
/// <param name="Distinct">The number of distinct keys, excluding the empty key.</param>
/// <param name="Empty">
/// The value of the empty key. For a word count, this is the number of empty words with <see cref="WordDefinition.Space"/>, and otherwise
/// 0.
/// </param>
/// <param name="Top">The entries with the highest values, sorted by value descending, then by key bytes ascending.</param>
/// <param name="Sha256">
/// The SHA-256, in lowercase hexadecimal, of the lines <c>key TAB value LF</c> for all entries except the empty key, sorted by key bytes.
/// Two results are equal if and only if their hashes are equal. It is empty if the job wrote a table.
/// </param>
/// <param name="Files">The number of files read.</param>
/// <param name="Bytes">The number of bytes read.</param>
/// <param name="Elapsed">The time from the job's acceptance to its completion.</param>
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
    /// <summary>A pipeline's compressed items. Null for other jobs and for pipelines that write a file.</summary>
    [Id(9), JsonInclude]
    internal byte[]? Rows { get; init; }

    /// <summary>Gets the table version that the job has committed, or null if it wrote no table.</summary>
    [Id(10), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? TableVersion { get; init; }

    [Id(8)]
    private readonly IReadOnlyList<string>? _warnings;

    /// <summary>
    /// Gets warnings that the result may be wrong even though the job succeeded: one for each file that has a totals row. There are at
    /// most 21; the 21st gives the number of remaining files. A pipeline also warns of properties that it could not write.
    /// </summary>
    public IReadOnlyList<string> Warnings
    {
        get => _warnings ?? [];
        init => _warnings = value;
    }
}
