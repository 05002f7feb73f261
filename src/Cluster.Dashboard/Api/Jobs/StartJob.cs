namespace Cluster.Dashboard.Api;

/// <summary>The fields that all requests to start a job share.</summary>
internal abstract record StartJob
{
    /// <summary>
    /// Files, folders (read recursively) and globs (*, ?, **), as absolute paths that mean the same on every silo. At least one must match.
    /// </summary>
    public required IReadOnlyList<string> Paths { get; init; }

    /// <summary>The encoding of files without a byte-order mark, such as windows-1252, gbk or shift_jis; UTF-8 by default.</summary>
    public string? Encoding { get; init; }

    /// <summary>The absolute path of the result file; none by default. The file is written atomically.</summary>
    public string? Output { get; init; }

    /// <summary>The format of the result file: Tsv (the default) or Json.</summary>
    public OutputFormat Format { get; init; }

    /// <summary>The number of top entries in the result, 0 to 10,000; 10 by default.</summary>
    public int Top { get; init; } = 10;

    /// <summary>The target size of a map split in bytes, 64 KiB to 1 GiB; 16 MiB by default.</summary>
    public long SplitBytes { get; init; } = 16 << 20;

    /// <summary>The number of reduce partitions, 1 to 1,024; two per silo by default.</summary>
    public int? Partitions { get; init; }

    public JobOptions ToOptions() => CreateOptions() with
    {
        Encoding = Encoding,
        Output = Output,
        Format = Format,
        Top = Top,
        SplitBytes = SplitBytes,
        Partitions = Partitions,
    };

    protected abstract JobOptions CreateOptions();
}
