namespace Cluster.Silo.Files;

/// <summary>
/// Divides files into splits at byte offsets. The result is deterministic, so a plan needs to carry only the files and the split size.
/// </summary>
internal static class SplitPlanner
{
    /// <summary>The limit on the number of splits. A larger input gets larger splits.</summary>
    public const int MaxSplits = 8192;

    private const long SmallestAdaptedSplit = 1 << 20;

    /// <summary>More splits balance the load better, but each one sends its own copy of the common keys through the shuffle.</summary>
    private const int SplitsPerWorker = 2;

    /// <summary>
    /// Returns a job's split size. The requested size is reduced for a small input, so that every worker gets a share, and increased for an
    /// input that would have too many splits.
    /// </summary>
    public static long EffectiveSize(long asked, long totalBytes, int workers)
    {
        var spread = Math.Max(SmallestAdaptedSplit, ((totalBytes - 1) / Math.Max(1, (long)workers * SplitsPerWorker)) + 1);
        var size = Math.Min(asked, spread);
        var fewest = (totalBytes / MaxSplits * 2) + 1;
        return Math.Max(size, fewest);
    }

    public static IReadOnlyList<Split> Plan(IReadOnlyList<InputFile> files, long splitBytes)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(splitBytes, 1);
        var splits = new List<Split>();
        var ranges = new List<FileRange>();
        long bytes = 0;
        foreach (var range in files.SelectMany(file => Cut(file, splitBytes)))
        {
            if (ranges.Count > 0 && bytes + range.Length > splitBytes)
                Close();

            ranges.Add(range);
            bytes += range.Length;
        }

        Close();
        return splits;

        void Close()
        {
            if (ranges.Count > 0)
            {
                splits.Add(new Split(splits.Count, [.. ranges]));
                ranges.Clear();
                bytes = 0;
            }
        }
    }

    /// <summary>Divides a file into equal ranges, to avoid a small remainder. An unsplittable file is one range.</summary>
    private static IEnumerable<FileRange> Cut(InputFile file, long splitBytes)
    {
        var pieces = file.Format.CanSplit ? Math.Max(1, ((file.Length - 1) / splitBytes) + 1) : 1;
        for (long i = 0; i < pieces; i++)
            yield return new FileRange(file, Offset(i), Offset(i + 1));

        long Offset(long piece) => (long)((Int128)file.Length * piece / pieces);
    }
}
