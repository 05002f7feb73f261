using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>
/// Parses the UTF-8 lines of one file with the reader that jobs use, and isolates the records that the reader refuses. A reader is of
/// no use after a failure, so it starts again with the file's first good records, from which it learns the header.
/// </summary>
internal sealed partial class RecordParser<T> : IDisposable
{
    private const int HeadBytes = 16 * 1024;
    private const int MaxTitleRows = 20;
    private readonly LineFormat<T> _format;
    private readonly TextFormat _text;
    private readonly string _path;
    private readonly Collector _collector = new();
    private readonly RecordReader _reader;
    private readonly ArrayBufferWriter<byte> _head = new();
    private bool _isBegun;

    /// <summary>Whether a bad record was met just now, so that reading a whole chunk at once is likely to fail.</summary>
    private bool _sawBadRecord;

    public RecordParser(
        LineFormat<T> format, TextFormat text, string path, Func<int, byte[]> readHead, Func<Stream> openText, int maxLineBytes)
    {
        (_format, _text, _path) = (format, text, path);
        _reader = format.CreateReader(_collector, maxLineBytes);
        (_reader.ReadHead, _reader.OpenText) = (readHead, openText);
    }

    /// <summary>Puts a line's number into an error of <see cref="Parse"/>: the reader counts only the lines that it was given.</summary>
    public static DeadLetter BadEvent(ReadOnlySpan<byte> record, string path, long line, string error) => new(
        Encoding.UTF8.GetString(record.TrimEnd("\r\n"u8)),
        new RecordPlaces(path, line, null).Of(0),
        LineNumber().Replace(error, line.ToString(CultureInfo.InvariantCulture), 1));

    /// <summary>The error of a line beyond the limit, for <see cref="BadEvent"/>.</summary>
    public static string TooLong(string path, int maxLineBytes) =>
        $"Line 1 of {path} is longer than {maxLineBytes:N0} bytes. Break it, or raise Cluster:Data:MaxLineBytes on the silos.";

    /// <summary>Learns the header from the lines before a position.</summary>
    public void Resume(long position, Func<int, byte[]> readHead)
    {
        for (var size = 64L * 1024; _format.NeedsBeginning && _head.WrittenCount == 0 && position > 0; size *= 2)
        {
            ReadOnlySpan<byte> rest = readHead((int)Math.Min(size, position));
            while (_head.WrittenCount < HeadBytes && Parse(rest, null, [], isFinal: false).Length is > 0 and var length)
                rest = rest[length..];

            if (size >= position)
                return;
        }
    }

    /// <summary>Parses the good records at the beginning of some lines, or finds that the first one is bad.</summary>
    /// <param name="lines">Whole lines.</param>
    /// <param name="line">The number of the first one in the file; null if the records will be discarded.</param>
    /// <param name="records">Takes the records.</param>
    /// <param name="isFinal">Whether a quote that is still open will never be closed.</param>
    /// <returns>The length of the good records, or that of the bad one with its error. 0 while the first record has no end.</returns>
    /// <exception cref="InputException">The header does not fit, so no record can be read.</exception>
    public (int Length, string? Error) Parse(ReadOnlySpan<byte> lines, long? line, List<T> records, bool isFinal)
    {
        if (!_sawBadRecord && _format.EndOfRegular(lines) is > 0 and var whole && Read(lines[..whole], line, records) is null)
            return (whole, null);

        var (good, end, rows) = (0, 0, 0);
        string? error = null;
        while (end < lines.Length && rows <= MaxTitleRows)
        {
            var length = _format.EndOfRecord(lines[end..]);
            if (length == 0 && (good > 0 || !isFinal))
                break;

            end += length > 0 ? length : LineFormat<T>.EndOfLine(lines[end..]);
            error = Read(lines[good..end], line, records);
            if (error is null)
            {
                line += lines[good..end].Count((byte)'\n');
                good = end;
            }
            else if (good > 0 || _head.WrittenCount > 0 || !_format.BeginsWithHeader(lines))
            {
                _sawBadRecord = true;
                return good > 0 ? (good, null) : (end, error);
            }
            else
            {
                // A title above the header can only be read together with it.
                rows++;
            }
        }

        _sawBadRecord = false;
        return error is null ? (good, null) : throw new InputException(error);
    }

    /// <summary>For each of the records that <see cref="Parse"/> made of some lines, the number of line feeds before it.</summary>
    public int[] LinesOf(ReadOnlySpan<byte> lines, long firstLine, int count)
    {
        var rows = new Stack<(Range Bytes, int Line)>();
        for (int at = 0, line = 0, end; at < lines.Length; line += lines[at..end].Count((byte)'\n'), at = end)
        {
            end = at + _format.EndOfRecord(lines[at..]);
            rows.Push((at..end, line));
        }

        // Going backwards, the records run out before the header is reached.
        var (found, records) = (new int[count], new List<T>());
        while (records.Count < count && rows.TryPop(out var row))
        {
            var before = records.Count;
            Read(lines[row.Bytes], firstLine + row.Line, records);
            found.AsSpan(Math.Max(0, count - records.Count)..(count - before)).Fill(row.Line);
        }

        return found;
    }

    public void Dispose() => (_reader as IDisposable)?.Dispose();

    [GeneratedRegex(@"(?<=^Line | in line )\d+(\W\d{3})*")]
    private static partial Regex LineNumber();

    /// <summary>Adds all records of some lines, or none and returns the error.</summary>
    private string? Read(ReadOnlySpan<byte> lines, long? line, List<T> records)
    {
        if (_text.ValidLength(lines) is var valid && valid < lines.Length)
            return _text.Refusal(_path, lines[..valid].Count((byte)'\n') + 1);

        Begin();
        var before = records.Count;
        (_collector.Records, _reader.FirstLine) = (records, line);
        try
        {
            _reader.Read(lines);
            _reader.End();
        }
        catch (Exception e) when (e is not OutOfMemoryException && e.InnerException is not IOException)
        {
            // The constructor of the user's type may throw anything.
            _isBegun = false;
            records.RemoveRange(before, records.Count - before);
            return e is InputException or TableException
                ? CsvRemedies.Explain(e)
                : $"Line 1 of {_path} cannot be read: {e.GetType().Name}: {e.Message}";
        }

        // A last row without a line feed may have left a quote open.
        _isBegun = lines[^1] == '\n';
        var keepsBeginning = _isBegun && _format.NeedsBeginning;
        while (keepsBeginning && _head.WrittenCount < HeadBytes && !lines.IsEmpty)
        {
            var length = _format.EndOfRecord(lines);
            _head.Write(lines[..length]);
            lines = lines[length..];
        }

        return null;
    }

    private void Begin()
    {
        if (_isBegun)
            return;

        (_collector.Records, _reader.FirstLine) = ([], null);
        _reader.Begin(new FileRange(new InputFile(_path, 0, 0) { Format = TextFormat.Plain with { CanSplit = false } }, 0, 0));
        _reader.Read(_head.WrittenSpan);
        _reader.End();
        _isBegun = true;
    }

    private sealed class Collector : Receiver<T>
    {
        public List<T> Records { get; set; } = [];

        public override void Take(T item) => Records.Add(item);

        public override void Complete()
        {
        }
    }
}

/// <summary>The locations of consecutive records in a file. Line numbers are computed on demand.</summary>
/// <param name="path">The file.</param>
/// <param name="firstLine">The line at which the text of the records begins.</param>
/// <param name="lines">For each record, how many lines further it begins; null if each line is a record.</param>
internal sealed class RecordPlaces(string path, long firstLine, Lazy<int[]>? lines)
{
    public string Of(int record) => $"{path}, line {firstLine + (lines?.Value[record] ?? record)}";
}
