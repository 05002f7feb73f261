using System.Buffers;
using System.Runtime.InteropServices;
using Cluster.Formats;
using Cluster.Shared;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>
/// Reads the text of an open file as bytes, and decompresses it if needed. Other programs can still write, rename and delete the file, with
/// any sharing mode. Not thread-safe.
/// </summary>
internal sealed partial class TextFile : IDisposable
{
    /// <summary>
    /// A file that is unmodified for this long counts as complete. A last line without a line feed is then read, and damage is treated as
    /// permanent.
    /// </summary>
    public static readonly TimeSpan QuiescentAfter = TimeSpan.FromMinutes(1);

    private const int ChunkBytes = 64 * 1024;
    private readonly SafeFileHandle _file;
    private readonly DateTime _modified;

    /// <summary>The decompressed text that was read last. Readers step back a little, which must not cost a new decompression.</summary>
    private readonly ArrayBufferWriter<byte> _recent = new();
    private Stream? _text;
    private long _textAt;

    private TextFile(string path, SafeFileHandle file, FileKey key, TextFormat format) =>
        (Path, _file, Key, Format, _modified) = (path, file, key, format, File.GetLastWriteTimeUtc(file));

    public string Path { get; }

    public FileKey Key { get; }

    public TextFormat Format { get; }

    /// <summary>Whether the file was written to since it was opened.</summary>
    public bool IsModified => File.GetLastWriteTimeUtc(_file) != _modified;

    /// <summary>Opens a file.</summary>
    /// <param name="path">The file.</param>
    /// <param name="declared">The format that the user's option gives.</param>
    /// <param name="workbooks">Which sheet to read if it is a workbook; null if workbooks are not read.</param>
    /// <exception cref="InputException">The file is missing or unreadable, or its lines cannot be found.</exception>
    public static TextFile Open(string path, TextFormat declared, SheetChoice? workbooks)
    {
        if (RotatedLogs.HasOtherCompression(path))
            throw new InputException($"The input file {path} is compressed, but not with gzip or zstd. Unpack it.");

        var file = InputFile.Guard(path, () => OpenShared(path));
        try
        {
            var head = new byte[TextFormat.HeadBytes];
            head = head[..Fill(path, file, head, 0)];
            var format = InputFile.Guard(path, () => declared.Detect(head, () => new HandleStream(path, file), path, workbooks));
            if (!format.IsCompressed && IsArchive(head))
                throw new InputException($"The input file {path} is an archive or an office document. Extract it, or save it as text.");

            if (!format.KeepsLines)
            {
                throw new InputException(
                    $"The input file {path} is in {format.Name}, in which line breaks cannot be detected as a file grows. "
                    + $"Write it in UTF-8.");
            }

            var key = FileKey.Of(file)
                ?? throw new InputException($"The input file {path} cannot be distinguished from others: its file system gives no status.");
            return new TextFile(path, file, key, format);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Fills the buffer from an offset in the text. Reads fewer bytes only at the end of the text.</summary>
    /// <exception cref="InputException">It cannot be read, or is a compressed file that is damaged or not complete.</exception>
    public int Read(Span<byte> buffer, long at)
    {
        try
        {
            return Format.IsCompressed ? Decompress(buffer, at) : Fill(Path, _file, buffer, at);
        }
        catch (TableException e)
        {
            throw new InputException(CsvRemedies.Explain(e), e);
        }
    }

    /// <summary>Returns the complete lines within the given number of leading bytes, as UTF-8.</summary>
    public byte[] Head(int bytes)
    {
        var buffer = new byte[Format.IsCompressed ? bytes : Math.Min(bytes, RandomAccess.GetLength(_file))];
        var head = buffer.AsSpan(0, Read(buffer, Format.MarkBytes));
        return Format.Decode(head[..LineFeeds.EndOfLast(head, Format.LineFeed)]).ToArray();
    }

    /// <summary>Opens the whole text as UTF-8, independently of other reads.</summary>
    public Stream OpenText() => Format.Open(OpenBytes(), Path);

    /// <summary>A workbook needs random access. This object keeps ownership of the handle.</summary>
    private Stream OpenBytes() => Format.Container == TextContainer.Workbook
        ? new FileStream(new SafeFileHandle(_file.DangerousGetHandle(), ownsHandle: false), FileAccess.Read)
        : new HandleStream(Path, _file);

    private int Decompress(Span<byte> buffer, long at)
    {
        if (_text is null || at < _textAt - _recent.WrittenCount)
        {
            _text?.Dispose();
            _text = null;
            _text = Format.Decompress(OpenBytes(), Path);
            _textAt = 0;
            _recent.ResetWrittenCount();
        }

        var known = _recent.WrittenSpan[^(int)Math.Max(0, _textAt - at)..];
        if (known.Length >= buffer.Length)
        {
            known[..buffer.Length].CopyTo(buffer);
            return buffer.Length;
        }

        known.CopyTo(buffer);
        var read = known.Length;
        _recent.ResetWrittenCount();
        while (_textAt < at)
        {
            var skipped = _text.Read(_recent.GetSpan(ChunkBytes)[..(int)Math.Min(ChunkBytes, at - _textAt)]);
            if (skipped == 0)
                return 0;

            _textAt += skipped;
        }

        read += _text.ReadAtLeast(buffer[read..], buffer.Length - read, throwOnEndOfStream: false);
        _textAt = at + read;
        _recent.Write(buffer[..read]);
        return read;
    }

    /// <summary>Reads up to the given number of bytes from an offset in the text.</summary>
    public byte[] Read(long at, long length)
    {
        var buffer = new byte[length];
        return buffer[..Read(buffer, at)];
    }

    /// <summary>The number of line feeds before an offset.</summary>
    public long LinesBefore(long end)
    {
        var (lines, buffer) = (0L, new byte[Math.Min(ChunkBytes, end)]);
        for (var at = 0L; at < end; at += ChunkBytes)
            lines += LineFeeds.Count(buffer.AsSpan(0, Read(buffer.AsSpan(0, (int)Math.Min(ChunkBytes, end - at)), at)), Format.LineFeed);

        return lines;
    }

    /// <summary>The offset after the next line feed, or the end of the text if there is none.</summary>
    public long EndOfLine(long at)
    {
        var buffer = new byte[ChunkBytes];
        for (int read; (read = Read(buffer, at)) > 0; at += read)
        {
            if (LineFeeds.EndOfFirst(buffer.AsSpan(0, read), Format.LineFeed) is > 0 and var end)
                return at + end;
        }

        return at;
    }

    /// <summary>Reads a compressed file to its end.</summary>
    /// <exception cref="InputException">It is damaged, or not complete.</exception>
    public void ThrowIfCut()
    {
        var buffer = new byte[Format.IsCompressed ? ChunkBytes : 0];
        for (var at = 0L; Format.IsCompressed && Read(buffer, at) > 0; at = _textAt)
        {
        }
    }

    /// <summary>Whether the file has been unmodified for <see cref="QuiescentAfter"/>. A file server's clock may be ahead.</summary>
    public bool IsQuiescent(TimeProvider time) => IsQuiescent(File.GetLastWriteTimeUtc(_file), time);

    public static bool IsQuiescent(DateTime modified, TimeProvider time) =>
        (time.GetUtcNow().UtcDateTime - modified).Duration() >= QuiescentAfter;

    public void Dispose()
    {
        _text?.Dispose();
        _file.Dispose();
    }

    /// <summary>Recognizes zip, 7z and old Office files. Their first "line" could pass for a header without rows.</summary>
    private static bool IsArchive(ReadOnlySpan<byte> head) =>
        head is [0x50, 0x4B, 0x03, 0x04, ..] or [0x37, 0x7A, 0xBC, 0xAF, ..] or [0xD0, 0xCF, 0x11, 0xE0, ..];

    private static int Fill(string path, SafeFileHandle file, Span<byte> buffer, long at)
    {
        var filled = 0;
        try
        {
            for (int read; filled < buffer.Length && (read = RandomAccess.Read(file, buffer[filled..], at + filled)) > 0;)
                filled += read;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw InputFile.Unreadable(path, e);
        }

        return filled;
    }

    /// <summary>Avoids the lock that .NET takes on Unix, which would make another program's exclusive open of the log fail.</summary>
    private static SafeFileHandle OpenShared(string path)
    {
        if (!OperatingSystem.IsLinux())
            return Disk.OpenShared(path);

        // O_CLOEXEC | O_NONBLOCK. Opening a pipe would otherwise block until it has a writer.
        const int ClosedInChildrenAndNoWaiting = 0x80800;
        const int NoEntry = 2;
        const int NotPermitted = 1;
        const int NoAccess = 13;
        const int SetFlags = 4;
        var descriptor = OpenDescriptor(path, ClosedInChildrenAndNoWaiting);
        var file = descriptor >= 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : throw Marshal.GetLastPInvokeError() switch
        {
            NoEntry => new FileNotFoundException(null, path),
            NotPermitted or NoAccess => new UnauthorizedAccessException(),
            var error => new IOException(Marshal.GetPInvokeErrorMessage(error)),
        };

        // .NET ignores the offset of a read as long as O_NONBLOCK is set.
        if (FileStatus.Of(file) is not { IsRegular: false } && Control(descriptor, SetFlags, 0) == 0)
            return file;

        file.Dispose();
        throw new IOException("It is not a regular file.");
    }

    [LibraryImport("libc", EntryPoint = "fcntl")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Control(int descriptor, int command, int argument);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int OpenDescriptor(string path, int flags);

    /// <summary>Reads the file's bytes from the beginning. Does not close the file.</summary>
    private sealed class HandleStream(string path, SafeFileHandle file) : ReadStream
    {
        private long _at;

        public override int Read(Span<byte> buffer)
        {
            var read = Fill(path, file, buffer, _at);
            _at += read;
            return read;
        }
    }
}
