using System.Buffers;
using System.IO.Hashing;
using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>The state of a file at the read position.</summary>
internal enum FileState
{
    /// <summary>More records may follow.</summary>
    Continues,

    /// <summary>No more records can be read now.</summary>
    Ended,

    /// <summary>The content no longer matches the data already read.</summary>
    Replaced,

    /// <summary>A record that cannot be read.</summary>
    Bad,
}

/// <summary>Reads the records of one file from a saved position. Not thread-safe.</summary>
internal sealed class TrackedFile<T>(
    FileProgress progress, string part, FoundFiles files, LineFormat<T> format, int maxLineBytes, TimeProvider time) : IDisposable
{
    private const int SampleBytes = 1024;
    private const int ChunkBytes = 64 * 1024;
    private readonly List<T> _records = [];
    private TextFile? _file;
    private RecordParser<T>? _parser;
    private RecordPlaces? _places;
    private int _next;

    /// <summary>The bytes just before <see cref="FileProgress.At"/> and <see cref="FileProgress.Seen"/>.</summary>
    private (byte[] At, byte[] Seen) _before = ([], []);

    /// <summary>The position after the buffered records or the bad record, and the bytes just before it.</summary>
    private (FileProgress Progress, byte[] Before) _afterBuffer = (progress, []);

    public FileProgress Progress { get; private set; } = progress;

    /// <summary>Whether the file is closed because no more data is expected. It is reopened if its listing entry changes.</summary>
    public bool IsSettled { get; private set; }

    /// <summary>The file's listing entry when it was settled, or null if it was not listed.</summary>
    public FoundFile? Settled { get; private set; }

    public bool IsOpen => _file is not null;

    /// <inheritdoc cref="IStreamReader{T}.Waiting"/>
    public string? Waiting { get; private set; }

    /// <summary>The record at which the last read returned <see cref="FileState.Bad"/>.</summary>
    public DeadLetter? Bad { get; private set; }

    /// <summary>Why the file that <see cref="Follow"/> last failed to open will stay unreadable, or null.</summary>
    public string? Damage { get; private set; }

    /// <summary>Set while the content that was read is nowhere to be found, so that events may be lost or repeated.</summary>
    public DeadLetter? Gap { get; set; }

    /// <summary>Continues reading in a file, if it belongs to the part and begins with the data already read.</summary>
    public FileState Follow(string path)
    {
        TextFile? file = null;
        try
        {
            file = files.Open(path);
            if (files.PartOf(file) != part || !BeginsWithRead(file))
            {
                file.Dispose();
                return FileState.Replaced;
            }

            file.ThrowIfCut();
            Close();
            (_file, _before) = (file, (Before(file, Progress.At), Before(file, Progress.Seen)));
            Progress = Progress with { Path = path, Key = file.Key, HasLeft = false };
            return FileState.Continues;
        }
        catch (InputException e)
        {
            // A compressed file may be complete soon. A deleted file is ignored.
            var isDamaged = file?.IsQuiescent(time) == true && !e.NeedsOption;
            Waiting = isDamaged || !File.Exists(path) ? null : e.Message;
            Damage = isDamaged ? e.Message : null;
            file?.Dispose();
            return FileState.Ended;
        }
    }

    /// <summary>Whether the file's content may no longer match the data already read.</summary>
    public bool IsReplaced() => _file is not null
        && (_file.Format.IsCompressed ? _file.IsModified : !Before(_file, Progress.Seen).AsSpan().SequenceEqual(_before.Seen));

    /// <summary>Whether the file at the path differs from this one only from its first record on, of which nothing was read.</summary>
    public bool IsCorrected()
    {
        try
        {
            using var file = files.Open(Progress.Path);
            return !Progress.IsCut && BeginsWithRead(file) && (Progress.Seen == 0 || files.PartOf(file) != part);
        }
        catch (InputException)
        {
            return false;
        }
    }

    public void Rename(string path)
    {
        if (path != Progress.Path)
            (Progress, _afterBuffer.Progress) = (Progress with { Path = path }, _afterBuffer.Progress with { Path = path });
    }

    public void Close()
    {
        _parser?.Dispose();
        _file?.Dispose();
        (_file, _parser, _places, Waiting, IsSettled) = (null, null, null, null, false);
        _records.Clear();
        _next = 0;
    }

    /// <summary>Closes the file until its listing entry changes. Otherwise a source with years of files would keep them all open.</summary>
    public void Settle(FoundFile? found)
    {
        Progress = Progress with { HasLeft = found is null && (!IsOpen || FileKey.Of(Progress.Path) != Progress.Key) };
        Close();
        (IsSettled, Settled) = (true, found);
    }

    /// <summary>Abandons a file that is gone, or whose content was replaced. Keeps the progress in case a copy appears.</summary>
    public void Abandon()
    {
        Close();
        (Progress, Gap) = (FileKey.Of(Progress.Path) == Progress.Key ? Progress with { Key = default } : Progress, null);
        Settle(null);
    }

    /// <summary>Whether the file has been unmodified long enough to count as complete.</summary>
    public bool IsQuiescent() => _file?.IsQuiescent(time) == true;

    /// <summary>Reads records until none are available or the limit is reached.</summary>
    /// <param name="records">Receives the records.</param>
    /// <param name="room">The remaining limit, which is decremented for each record.</param>
    /// <param name="given">Receives the locations of each run of records.</param>
    public FileState Read(ICollection<T> records, ref int room, List<(RecordPlaces Places, int From, int Count)> given)
    {
        while (_file is not null && room > 0)
        {
            if (_next == _records.Count && Fill(_file) is var state and not FileState.Continues)
            {
                var hasRest = state != FileState.Ended || Waiting is not null;
                Progress = hasRest == Progress.HasRest ? Progress : Progress with { HasRest = hasRest };
                return state;
            }

            given.Add((_places!, _next, Math.Min(room, _records.Count - _next)));
            for (; room > 0 && _next < _records.Count; room--)
                records.Add(_records[_next++]);

            if (_next < _records.Count)
                Progress = Progress with { Taken = _next };
            else
                Pass();
        }

        return _file is null ? FileState.Ended : FileState.Continues;
    }

    /// <summary>Moves past the records that were read last, or past the bad one.</summary>
    public void Pass() => (Progress, _before) = (_afterBuffer.Progress, (_afterBuffer.Before, _afterBuffer.Before));

    public void Dispose() => Close();

    /// <summary>Reads the next complete records. Rereads the bytes before them to verify that the file has not been replaced.</summary>
    private FileState Fill(TextFile file)
    {
        var before = _before.At;
        _records.Clear();
        _next = 0;
        for (var size = ChunkBytes; ; size = (int)Math.Min(maxLineBytes, size * 2L))
        {
            var buffer = ArrayPool<byte>.Shared.Rent(before.Length + size);
            try
            {
                var read = file.Read(buffer.AsSpan(0, before.Length + size), Progress.At - before.Length);
                if (read < before.Length || !buffer.AsSpan(0, before.Length).SequenceEqual(before))
                    return FileState.Replaced;

                // Before the first record, the preceding bytes cannot identify the file: there are none, or they are a header.
                var isNearBeginning = Progress.At < FoundFiles.HeadBytes && !file.Format.IsCompressed;
                if (read > before.Length && isNearBeginning && files.PartOf(file) != part)
                    return FileState.Replaced;

                Waiting = null;
                var (isEnd, isLimit) = (read < before.Length + size, size >= maxLineBytes);
                var state = read == before.Length ? FileState.Ended : Take(file, buffer.AsSpan(0, read), isEnd, isLimit && !isEnd);
                if (state != FileState.Ended || isEnd)
                    return state;

                if (isLimit)
                    return RefuseLongLine(file);
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }
    }

    /// <summary>Parses the complete lines after the position.</summary>
    /// <param name="file">The file.</param>
    /// <param name="bytes">The sample before the position, followed by the new bytes.</param>
    /// <param name="isEnd">Whether the file ends here for now.</param>
    /// <param name="isLimit">Whether no record may be longer.</param>
    private FileState Take(TextFile file, ReadOnlySpan<byte> bytes, bool isEnd, bool isLimit)
    {
        var lineFeed = file.Format.LineFeed;
        var text = bytes[_before.At.Length..];
        var isFinal = isEnd && IsComplete(file);

        // A partly emitted chunk must be parsed with the same bounds as before.
        if (Progress.Seen != Progress.At && Progress.Seen - Progress.At <= text.Length)
        {
            text = text[..(int)(Progress.Seen - Progress.At)];
            isFinal = true;
        }

        var skipped = Skipped(file, text);
        var lines = text[skipped..];
        if (lines.IsEmpty)
            return FileState.Ended;

        var line = FirstLine(file, text[..skipped]);
        lines = lines[..(isFinal ? lines.Length : LineFeeds.EndOfLast(lines, lineFeed))];
        var decoded = file.Format.Decode(lines);
        var parser = _parser ??= CreateParser(file);
        var (length, error) = parser.Parse(decoded, line, _records, isFinal || isLimit);
        var hasUnparsedRest = length == 0 && isEnd && !lines.IsEmpty;
        if (hasUnparsedRest && files.IsOverdue(file.Key, Progress.At))
        {
            // A growing file never counts as complete, so an unclosed quote needs its own timeout.
            (length, error) = parser.Parse(decoded, line, _records, isFinal: true);
        }

        if (length == 0)
        {
            Waiting = lines.IsEmpty ? FoundFiles.Unfinished(Progress.Path, line) : RowFaults.OpenQuote(Progress.Path, line);
            return FileState.Ended;
        }

        var taken = skipped
            + (length == decoded.Length ? lines.Length : LineFeeds.EndOf(decoded[..length].Count((byte)'\n'), lines, lineFeed));
        bytes = bytes[..(_before.At.Length + taken)];
        Plan(Progress.At + taken, bytes, bytes, LineFeeds.Count(text[..taken], lineFeed), lineFeed);
        if (error is not null)
            return Refuse(decoded[..length], line, error);

        var (kept, count) = (format.IsRecordPerLine ? null : decoded[..length].ToArray(), _records.Count);
        _places = new RecordPlaces(Progress.Path, line, kept is null ? null : new(() => parser.LinesOf(kept, line, count)));
        _next = Math.Min(Progress.Taken, count);
        _before.Seen = _afterBuffer.Before;
        var behind = _afterBuffer.Progress = _afterBuffer.Progress with { Taken = Progress.Taken - _next };
        Progress = Progress with { Seen = behind.Seen, Start = behind.Start, End = behind.End, HasRest = true };
        return FileState.Continues;
    }

    private FileState RefuseLongLine(TextFile file)
    {
        var lineFeed = file.Format.LineFeed;
        var text = file.Read(Progress.At, 2 * SampleBytes).AsSpan();
        var skipped = Skipped(file, text);
        var end = file.EndOfLine(Progress.At + text.Length);
        var last = Before(file, end);
        var isWhole = last.AsSpan().EndsWith(lineFeed);
        if (!isWhole && !IsComplete(file))
            return FileState.Ended;

        Plan(end, file.Read(0, SampleBytes), last, LineFeeds.Count(text[..skipped], lineFeed) + (isWhole ? 1 : 0), lineFeed);
        return Refuse(
            file.Format.Decode(text.Slice(skipped, SampleBytes)),
            FirstLine(file, text[..skipped]),
            RecordParser<T>.TooLong(Progress.Path, maxLineBytes));
    }

    private FileState Refuse(ReadOnlySpan<byte> record, long line, string error)
    {
        Bad = RecordParser<T>.BadEvent(record, Progress.Path, line, error);
        Waiting = null;
        return FileState.Bad;
    }

    /// <summary>Prepares the progress that <see cref="Pass"/> moves to.</summary>
    /// <param name="end">The new offset in the text.</param>
    /// <param name="first">The first bytes of the text; ignored once they are hashed.</param>
    /// <param name="last">The bytes before that offset.</param>
    /// <param name="lines">The number of line feeds up to there.</param>
    /// <param name="lineFeed">The bytes of a line feed.</param>
    private void Plan(long end, ReadOnlySpan<byte> first, ReadOnlySpan<byte> last, int lines, ReadOnlySpan<byte> lineFeed)
    {
        _afterBuffer.Before = last[^Math.Min(last.Length, SampleBytes)..].ToArray();
        _afterBuffer.Progress = Progress with
        {
            At = end,
            Seen = end,
            Start = Progress.At < SampleBytes ? Hash(first[..Math.Min(first.Length, SampleBytes)]) : Progress.Start,
            End = Hash(_afterBuffer.Before),
            IsCut = !last.EndsWith(lineFeed),
            Lines = Progress.Lines + lines,
            HasRest = true,
        };
    }

    private RecordParser<T> CreateParser(TextFile file)
    {
        var parser = new RecordParser<T>(format, file.Format, Progress.Path, file.Head, file.OpenText, maxLineBytes);
        parser.Resume(Progress.At - file.Format.MarkBytes, file.Head);
        return parser;
    }

    private bool BeginsWithRead(TextFile file) => Progress.Seen == 0
        || (Hash(Before(file, Math.Min(SampleBytes, Progress.Seen))), Hash(Before(file, Progress.Seen))) == (Progress.Start, Progress.End);

    private bool IsComplete(TextFile file) => file.Format.IsCompressed || file.IsQuiescent(time);

    /// <summary>The number of bytes before the next record: a byte-order mark, or the late line feed of a line already read.</summary>
    private int Skipped(TextFile file, ReadOnlySpan<byte> text) =>
        Progress.At == 0 ? Math.Min(text.Length, file.Format.MarkBytes) : Progress.IsCut ? LateLineFeed(text, file.Format.LineFeed) : 0;

    private long FirstLine(TextFile file, ReadOnlySpan<byte> skipped)
    {
        if (Progress.Lines is not { } lines)
            Progress = Progress with { Lines = lines = file.LinesBefore(Progress.At) };

        return lines + LineFeeds.Count(skipped, file.Format.LineFeed) + 1;
    }

    private static int LateLineFeed(ReadOnlySpan<byte> text, ReadOnlySpan<byte> lineFeed)
    {
        var end = LineFeeds.EndOfFirst(text, lineFeed);
        return end > 0 && text[..end].TrimEnd("\0\r\n"u8).IsEmpty ? end : 0;
    }

    private static byte[] Before(TextFile file, long at) => file.Read(Math.Max(0, at - SampleBytes), Math.Min(at, SampleBytes));

    private static ulong Hash(ReadOnlySpan<byte> bytes) => XxHash3.HashToUInt64(bytes);
}
