namespace Cluster.Data;

/// <summary>
/// The options common to all jobs: the input, how to split it, and where to write the result. The silos open the paths, so each path must
/// refer to the same file on every silo.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.JobOptions")]
public abstract record JobOptions
{
    /// <summary>
    /// Gets the input files, folders and globs (<c>*</c>, <c>?</c>, <c>**</c>), as absolute or store paths. Folders are read recursively,
    /// skipping names that begin with a dot. Each path must match something. A file that matches several paths is read once.
    /// </summary>
    [Id(0)]
    public required IReadOnlyList<string> Paths { get; init; }

    /// <summary>
    /// Gets the absolute or store path of the result file, or null to write none. A local folder must exist. The file appears atomically
    /// and replaces any existing file. The empty key is not written.
    /// </summary>
    [Id(1)]
    public string? Output { get; init; }

    /// <summary>Gets the format of the result file.</summary>
    [Id(2)]
    public OutputFormat Format { get; init; }

    /// <summary>
    /// Gets how many of the entries with the highest values the result includes. It includes fewer if their keys total more than 4 MiB. 0
    /// to 10,000; the default is 10.
    /// </summary>
    [Id(3)]
    public int Top { get; init; } = 10;

    /// <summary>
    /// Gets the target size of a map split, in bytes. A small input gets smaller splits so that every core has work, and a very large input
    /// gets larger ones. The size does not affect the result. 64 KiB to 1 GiB; the default is 64 MiB.
    /// </summary>
    [Id(4)]
    public long SplitBytes { get; init; } = 64 << 20;

    /// <summary>
    /// Gets the number of reduce partitions, from 1 to 1,024, or null for two per silo that the job uses. It does not affect the result.
    /// </summary>
    [Id(5)]
    public int? Partitions { get; init; }

    /// <summary>
    /// Gets the encoding of files that have no byte order mark, such as <c>windows-1252</c>, <c>gbk</c> or <c>shift_jis</c>, or null (the
    /// default) for UTF-8. Invalid text fails the job, except in a word count over bytes. With the ending <c>-lossy</c>, as in
    /// <c>utf-8-lossy</c>, damaged bytes are read as U+FFFD instead.
    /// </summary>
    [Id(6)]
    public string? Encoding { get; init; }
}
