using System.IO.Hashing;
using System.Text.Json.Serialization;
using Cluster.Formats;
using Cluster.Shared;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Files;

/// <summary>A file as it was when the job was planned. Data appended later is not read.</summary>
/// <param name="Path">An absolute path, or one that begins with <c>store://</c>.</param>
/// <param name="Length">In bytes.</param>
/// <param name="ModifiedTicks">The last write time in UTC ticks.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.InputFile")]
internal sealed record InputFile([property: Id(0)] string Path, [property: Id(1)] long Length, [property: Id(2)] long ModifiedTicks)
{
    private const int SampleBytes = 4096;

    /// <summary>How the text is stored. Jobs that 0.5.0 stored have null for plain UTF-8.</summary>
    [Id(3)]
    public TextFormat Format { get; init => field = value ?? TextFormat.Plain; } = TextFormat.Plain;

    /// <summary>A hash of the first and last bytes, which distinguishes an append from a rewrite. Null if not computed.</summary>
    [Id(4)]
    public long? Fingerprint { get; init; }

    /// <summary>A bit mask of the pipeline sources that read the file; null for all.</summary>
    [Id(5)]
    public uint? Sources { get; init; }

    /// <summary>Whether it is read as Parquet, not as text. A range of it owns the row groups that begin there.</summary>
    [Id(6)]
    public bool IsParquet { get; init; }

    /// <summary>The version of a file in a store; null for a local file.</summary>
    [Id(7)]
    public string? Version { get; init; }

    /// <summary>For a data file of a table, the text of each partition column's value.</summary>
    [Id(8), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string?>? PartitionValues { get; init; }

    /// <summary>For a data file of a table, where its deletion vector is, by source. Two sources may read different versions.</summary>
    [Id(9), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<int, string>? Deletions { get; init; }

    /// <summary>Opens a file in a store. It is not sent or stored: each silo sets its own with <see cref="ReadWith"/>.</summary>
    [JsonIgnore]
    [field: NonSerialized]
    public IStoreInputs? Reader { get; init; }

    public InputFile ReadWith(IStoreInputs stores) => Version is null ? this : this with { Reader = stores };

    public bool IsReadBy(int source) => Sources is not { } sources || (sources & (1u << source)) != 0;

    /// <summary>Reads a file's length and modification time, following links.</summary>
    /// <exception cref="InputException">There is no such file.</exception>
    public static InputFile Of(string path)
    {
        try
        {
            FileSystemInfo info = new FileInfo(path);
            if (info.LinkTarget is { } target)
            {
                info = info.ResolveLinkTarget(returnFinalTarget: true) is FileInfo { Exists: true } file
                    ? file
                    : throw new InputException(
                        $"The input file {path} is a link to {target}, which is not a file. Repair or remove the link.");
            }

            return info.Exists
                ? new InputFile(path, ((FileInfo)info).Length, info.LastWriteTimeUtc.Ticks)
                : throw new InputException($"The input file {path} does not exist.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unreadable(path, e);
        }
    }

    /// <summary>Samples the file and returns it with its format and fingerprint.</summary>
    /// <param name="encoding">The name of the encoding of a file without a byte-order mark, or null.</param>
    /// <param name="workbooks">Which sheet to read if it is a workbook; null if workbooks are not read.</param>
    /// <exception cref="InputException">It cannot be read.</exception>
    public InputFile Inspect(string? encoding, SheetChoice? workbooks = null) => Guard(() =>
    {
        var fingerprint = Sample(stackalloc byte[2 * SampleBytes], out var head);
        var format = TextFormat.Of(encoding).Detect(head, () => new RangeStream(new FileRange(this, 0, Length)), Path, workbooks);
        return this with { Format = format, Fingerprint = fingerprint };
    });

    /// <summary>Throws if the content has changed since the job was planned. Appends, as to a log, are allowed.</summary>
    public void ThrowIfChanged()
    {
        if (Reader is { } stores)
        {
            if (Guard(() => stores.Find(Path))?.Version != Version)
                throw Unreadable(Path, StoreException.Changed(Path));

            return;
        }

        var now = Of(Path);
        if (now.Length < Length || (now.Length > Length && !StillBegins()))
        {
            throw new InputException(
                $"The input file {Path} changed while the job ran: it had {Length:N0} bytes and has {now.Length:N0} now. "
                + $"Run the job again once the file stops changing.");
        }

        if (now.Length == Length && now.ModifiedTicks != ModifiedTicks)
        {
            throw new InputException(
                $"The input file {Path} was written to while the job ran. Run the job again once the file stops changing.");
        }
    }

    /// <summary>Opens the file for random access.</summary>
    /// <exception cref="InputException">The file has changed or cannot be opened.</exception>
    public Stream Open()
    {
        ThrowIfChanged();
        return new BufferedStream(OpenUnbuffered());
    }

    /// <summary>Opens the file for large reads, without <see cref="ThrowIfChanged"/>.</summary>
    /// <exception cref="InputException">The file cannot be opened.</exception>
    public Stream OpenUnbuffered() => Guard(() => Reader?.Open(this)
        ?? Disk.OpenRead(Path, FileOptions.SequentialScan));

    /// <summary>Fills a buffer from an offset, and returns the number of bytes. It reads less only at the end of the file.</summary>
    /// <exception cref="InputException">The file cannot be read.</exception>
    public int ReadAt(Span<byte> buffer, long offset)
    {
        try
        {
            using var file = OpenUnbuffered();
            file.Position = offset;
            return file.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
        }
        catch (IOException e)
        {
            throw Unreadable(Path, e);
        }
    }

    /// <summary>Reads the first and last bytes within the planned length, and returns their hash.</summary>
    private long Sample(Span<byte> sample, out Span<byte> head)
    {
        head = sample[..ReadAt(sample[..(int)Math.Min(Length, SampleBytes)], 0)];

        // A file in a store cannot grow, so its end is not worth a request.
        var tail = Length <= SampleBytes || Version is not null
            ? 0
            : ReadAt(
                sample.Slice(head.Length, (int)Math.Min(Length - SampleBytes, SampleBytes)), Math.Max(SampleBytes, Length - SampleBytes));
        return (long)XxHash3.HashToUInt64(sample[..(head.Length + tail)]);
    }

    private bool StillBegins() => Fingerprint is { } planned && Sample(stackalloc byte[2 * SampleBytes], out _) == planned;

    private T Guard<T>(Func<T> act) => Guard(Path, act);

    /// <summary>Reports the failures of reading a file as an <see cref="InputException"/>.</summary>
    public static T Guard<T>(string path, Func<T> act)
    {
        try
        {
            return act();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TableException)
        {
            throw Unreadable(path, e);
        }
    }

    public static InputException Unreadable(string path, Exception e) => e switch
    {
        StoreException or TableException => new InputException(e.Message, e),
        FileNotFoundException or DirectoryNotFoundException => new InputException($"The input file {path} does not exist any more.", e),
        UnauthorizedAccessException =>
            new InputException($"The input file {path} cannot be read: the silo lacks the permission, or it is not a file.", e),
        _ => new InputException($"The input file {path} cannot be read: {e.Message}", e),
    };
}
