using System.Buffers;
using System.IO.Hashing;
using System.Text;
using Cluster.Data.Pipelines;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>How far a file has been read.</summary>
/// <param name="Path">Where it was last.</param>
/// <param name="Key">Which file it is.</param>
internal sealed record FileProgress(string Path, FileKey Key)
{
    /// <summary>Up to where all records have been given, in bytes of its text before they are decoded.</summary>
    public long At { get; init; }

    /// <summary>How many records behind that have been given.</summary>
    public int Taken { get; init; }

    /// <summary>Up to where it has been read.</summary>
    public long Seen { get; init; }

    /// <summary>A hash of the beginning of what has been read.</summary>
    public ulong Start { get; init; }

    /// <summary>A hash of the end of what has been read.</summary>
    public ulong End { get; init; }

    /// <summary>Whether the last line was taken without a line feed, which may still come.</summary>
    public bool IsCut { get; init; }
}

/// <summary>What a file has behind what was read.</summary>
internal enum FileState
{
    /// <summary>More, perhaps.</summary>
    Continues,

    /// <summary>Nothing that can be read now.</summary>
    Ended,

    /// <summary>It has something else than what was read.</summary>
    Replaced,
}

/// <summary>Reads the records of one file, from where it was left. For one thread at a time.</summary>
internal sealed class TrackedFile<T>(FileProgress progress, FoundFiles files, LineFormat<T> format, int maxLineBytes, TimeProvider time) : IDisposable
{
    private const int SampleBytes = 1024;
    private const int ChunkBytes = 64 * 1024;
    private readonly List<T> _records = [];
    private TextFile? _file;
    private RecordReader? _reader;
    private bool _isBegun;

    /// <summary>The record that does not fit, and why.</summary>
    private (byte[] Record, string Message)? _failure;

    /// <summary>What was said of the first record that does not fit, when it was met among others.</summary>
    private string? _reason;
    private int _next;

    /// <summary>What stands before <see cref="FileProgress.At"/>, and before <see cref="FileProgress.Seen"/>.</summary>
    private (byte[] At, byte[] Seen) _before = ([], []);

    /// <summary>What the progress is once all records that have been read are given.</summary>
    private FileProgress _behind = progress;

    public FileProgress Progress { get; private set; } = progress;

    /// <summary>Whether it is closed because nothing more is awaited, as long as it is found as it was then.</summary>
    public bool IsSettled { get; private set; }

    /// <summary>What was found of the file when it was settled; null when there was nothing.</summary>
    public FoundFile? Settled { get; private set; }

    public bool IsOpen => _file is not null;

    /// <summary>Goes on in a file if it begins with all that was read.</summary>
    public FileState Follow(string path)
    {
        TextFile? file = null;
        try
        {
            file = files.Open(path);
            if (Progress.Seen > 0 && (Hash(Before(file, Math.Min(SampleBytes, Progress.Seen))) != Progress.Start || Hash(Before(file, Progress.Seen)) != Progress.End))
            {
                file.Dispose();
                return FileState.Replaced;
            }

            file.ThrowIfCut();
            foreach (var warning in file.Warnings)
            {
                files.Warn(WorkbookWarning.WithRemedy(warning));
            }

            Close();
            (_file, _before) = (file, (Before(file, Progress.At), Before(file, Progress.Seen)));
            Progress = Progress with { Path = path, Key = file.Key };
            return FileState.Continues;
        }
        catch (InputException e)
        {
            // A compressed file that is not complete yet is no matter, nor one that is gone.
            if (file?.Rests(time) ?? File.Exists(path))
            {
                files.Warn($"{e.Message} It is left out.");
            }

            file?.Dispose();
            return FileState.Ended;
        }
    }

    /// <summary>Whether the file has something else now than what was read.</summary>
    public bool IsReplaced() =>
        _file is { Format.IsCompressed: false } && !Before(_file, Progress.Seen).AsSpan().SequenceEqual(_before.Seen);

    /// <summary>Whether all that another file has stands in this one.</summary>
    public bool HasAllOf(FoundFile other)
    {
        try
        {
            using var copy = files.Open(other.Path);
            using var original = files.Open(Progress.Path);
            var length = (int)Math.Min(SampleBytes, other.Length);
            return copy.Format.IsCompressed
                ? Read(copy, 0, SampleBytes).AsSpan().SequenceEqual(Read(original, 0, SampleBytes))
                : Read(copy, 0, length).AsSpan().SequenceEqual(Read(original, 0, length))
                    && Read(copy, other.Length - length, length).AsSpan().SequenceEqual(Read(original, other.Length - length, length));
        }
        catch (InputException)
        {
            // One of them has just gone, which the next look will show.
            return true;
        }
    }

    /// <summary>The file has another name now.</summary>
    public void Rename(string path)
    {
        if (path != Progress.Path)
        {
            (Progress, _behind) = (Progress with { Path = path }, _behind with { Path = path });
        }
    }

    public void Close()
    {
        _file?.Dispose();
        _file = null;
        IsSettled = _isBegun = false;
        _records.Clear();
        _next = 0;
    }

    /// <summary>Closes the file until something else is found of it. Those who collect files for years would have them all open.</summary>
    public void Settle(FoundFile? found)
    {
        Close();
        (IsSettled, Settled) = (true, found);
    }

    /// <summary>Whether nobody writes to it.</summary>
    public bool Rests() => _file?.Rests(time) == true;

    /// <summary>Gives records until there are no more now, or no room.</summary>
    public FileState Read(ICollection<T> records, ref int room)
    {
        while (_file is not null && room > 0)
        {
            if (_next == _records.Count && Fill(_file) is var state and not FileState.Continues)
            {
                return state;
            }

            for (; room > 0 && _next < _records.Count; room--)
            {
                records.Add(_records[_next++]);
            }

            if (_next < _records.Count)
            {
                Progress = Progress with { Taken = _next };
            }
            else
            {
                (Progress, _before.At) = (_behind, _before.Seen);
            }
        }

        return _file is null ? FileState.Ended : FileState.Continues;
    }

    public void Dispose() => Close();

    /// <summary>Reads the next whole records. The bytes before them are read once more: they tell whether the file is still the same.</summary>
    private FileState Fill(TextFile file)
    {
        var before = _before.At;
        for (var size = ChunkBytes; ; size = (int)Math.Min(maxLineBytes, size * 2L))
        {
            var buffer = ArrayPool<byte>.Shared.Rent(before.Length + size);
            try
            {
                // Compressed files do not change, and cannot be read backwards.
                var known = file.Format.IsCompressed ? before.Length : 0;
                before.CopyTo(buffer, 0);
                var read = known + file.Read(buffer.AsSpan(known, before.Length + size - known), Progress.At - before.Length + known);
                if (read < before.Length || !buffer.AsSpan(0, before.Length).SequenceEqual(before))
                {
                    return FileState.Replaced;
                }

                var isEnd = read < before.Length + size;
                if (read > before.Length && TryTake(file, buffer.AsSpan(0, read), isEnd && (file.Format.IsCompressed || file.Rests(time))))
                {
                    return FileState.Continues;
                }

                if (isEnd)
                {
                    return FileState.Ended;
                }

                if (size >= maxLineBytes)
                {
                    throw new InputException(
                        $"The input file {file.Path} has a record longer than {maxLineBytes:N0} bytes, at byte {Progress.At:N0}: a line, or a value whose quotation mark is not closed. "
                        + "Break the line, or raise Cluster:Data:MaxLineBytes on the silos.");
                }
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }
    }

    /// <summary>Makes records of the whole lines that follow; false if there are none.</summary>
    /// <param name="file">The file.</param>
    /// <param name="bytes">The bytes before, and those that follow.</param>
    /// <param name="isFinal">Whether the last line ends here, too.</param>
    private bool TryTake(TextFile file, ReadOnlySpan<byte> bytes, bool isFinal)
    {
        var lineFeed = file.Format.LineFeed;
        var text = bytes[_before.At.Length..];
        var skipped = Progress.At == 0 ? Math.Min(text.Length, file.Format.MarkBytes) : Progress.IsCut ? LateLineFeed(text, lineFeed) : 0;
        var lines = text[skipped..];
        lines = lines[..(isFinal ? lines.Length : LineFeeds.EndOfLast(lines, lineFeed))];
        var decoded = file.Format.CodePage == TextFormat.Plain.CodePage ? lines : Encoding.UTF8.GetBytes(file.Format.Encoding.GetString(lines));
        if (_failure is var (failed, message))
        {
            if (decoded.StartsWith(failed))
            {
                throw new InputException(message);
            }

            (_failure, _reason) = (null, null);
        }

        var whole = isFinal ? decoded.Length : format.EndOfRecords(decoded);
        if (whole == 0)
        {
            return false;
        }

        var all = whole;
        while (!TryRead(file, decoded[..whole], isFinal))
        {
            (whole, isFinal) = (Half(decoded[..whole]), false);
        }

        _reason = whole == all ? null : _reason;

        var taken = skipped + (whole == decoded.Length ? lines.Length : LineFeeds.EndOf(decoded[..whole].Count((byte)'\n'), lines, lineFeed));
        bytes = bytes[..(_before.At.Length + taken)];
        _before.Seen = bytes[^Math.Min(bytes.Length, SampleBytes)..].ToArray();
        Progress = Progress with
        {
            Seen = Progress.At + taken,
            Start = Progress.At < SampleBytes ? Hash(bytes[..Math.Min(bytes.Length, SampleBytes)]) : Progress.Start,
            End = Hash(_before.Seen),
        };
        _next = Math.Min(Progress.Taken, _records.Count);
        _behind = Progress with { At = Progress.Seen, Taken = Progress.Taken - _next, IsCut = isFinal && !bytes.EndsWith(lineFeed) };
        return true;
    }

    /// <summary>Reads whole records. False if one of several does not fit: those before it are to be given first, since somebody may correct it.</summary>
    /// <exception cref="InputException">The only record does not fit.</exception>
    private bool TryRead(TextFile file, ReadOnlySpan<byte> records, bool isFinal)
    {
        var reader = Begin(file);
        _records.Clear();
        try
        {
            reader.Read(records);
            if (isFinal)
            {
                reader.End();
                _isBegun = false;
            }

            return true;
        }
        catch (InputException e)
        {
            _reason ??= e.Message;
            _isBegun = false;
            _records.Clear();
            _next = 0;
            if (Half(records) > 0)
            {
                return false;
            }

            // To find the line's number again takes long in a large file, and the record is asked for until it is another one.
            _failure = (records.ToArray(), _reason);
            throw new InputException(_reason, e);
        }
    }

    /// <summary>The length of about the first half of some records; 0 if there is only one.</summary>
    private int Half(ReadOnlySpan<byte> records)
    {
        var end = records[..(records.Length / 2)].LastIndexOf((byte)'\n') + 1;
        end = end > 0 ? end : records.IndexOf((byte)'\n') + 1;
        return end < records.Length ? format.EndOfRecords(records[..end]) : 0;
    }

    /// <summary>The reader, behind what has been read. It looks at the file's beginning if it has to know the titles.</summary>
    private RecordReader Begin(TextFile file)
    {
        _reader ??= format.CreateReader(new Collector(_records), maxLineBytes);
        if (_isBegun)
        {
            return _reader;
        }

        _reader.Warn = files.Warn;
        _reader.ReadHead = file.Head;
        var whole = file.Format with { CanSplit = false };
        if (Progress.At == 0 || !format.NeedsBeginning)
        {
            _reader.Begin(new FileRange(new InputFile(file.Path, 0, 0) { Format = whole }, 0, 0));
            _isBegun = true;
            return _reader;
        }

        if (!file.Format.IsCompressed && FileKey.Of(file.Path) == file.Key)
        {
            var listed = InputFile.Of(file.Path).Inspect(files.Encoding, out _) with { Format = whole };
            _reader.Begin(new FileRange(listed, Progress.At, listed.Length));
            _isBegun = true;
            return _reader;
        }

        // Nobody can begin in the middle of a compressed file, nor look up the titles of one that is deleted: what has been read is read again.
        _reader.Begin(new FileRange(new InputFile(file.Path, 0, 0) { Format = whole }, 0, 0));
        var buffer = new byte[ChunkBytes];
        for (long at = file.Format.MarkBytes; at < Progress.At;)
        {
            var text = buffer.AsSpan(0, file.Read(buffer.AsSpan(0, (int)Math.Min(buffer.Length, Progress.At - at)), at));
            var lines = text[..LineFeeds.EndOfLast(text, file.Format.LineFeed)];
            if (lines.IsEmpty)
            {
                Array.Resize(ref buffer, buffer.Length * 2);
                continue;
            }

            _reader.Read(Encoding.UTF8.GetBytes(file.Format.Encoding.GetString(lines)));
            at += lines.Length;
        }

        _isBegun = true;
        return _reader;
    }

    private static int LateLineFeed(ReadOnlySpan<byte> text, ReadOnlySpan<byte> lineFeed)
    {
        var end = LineFeeds.EndOfFirst(text, lineFeed);
        return end > 0 && text[..end].TrimEnd("\0\r\n"u8).IsEmpty ? end : 0;
    }

    private static byte[] Before(TextFile file, long at) => Read(file, Math.Max(0, at - SampleBytes), Math.Min(at, SampleBytes));

    private static byte[] Read(TextFile file, long at, long length)
    {
        var buffer = new byte[length];
        return buffer[..file.Read(buffer, at)];
    }

    private static ulong Hash(ReadOnlySpan<byte> bytes) => XxHash3.HashToUInt64(bytes);

    private sealed class Collector(List<T> records) : Receiver<T>
    {
        public override void Take(T item) => records.Add(item);

        public override void Complete()
        {
        }
    }
}
