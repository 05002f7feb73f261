using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using Cluster.Shared;

namespace Cluster.Formats;

/// <summary>What holds a file's text. Jobs store the numbers.</summary>
internal enum TextContainer
{
    None,
    Gzip,
    Zstd,

    /// <summary>An Excel workbook, whose text is a sheet as CSV.</summary>
    Workbook,
}

/// <summary>
/// How a file's bytes become text in UTF-8, for all readers. A byte-order mark decides, then the user's option, and otherwise the file is
/// UTF-8. Decoding never fails and keeps damage visible, so that a stream can refuse single lines. Others use <see cref="Validate"/>.
/// </summary>
/// <param name="Container">What holds the text.</param>
/// <param name="CodePage">The code page of its encoding.</param>
/// <param name="MarkBytes">The length of its byte-order mark, after decompression.</param>
/// <param name="CanSplit">Whether reading can start at any line. The plan fixes this, so that all silos compute the same splits.</param>
/// <param name="IsLossy">Whether damaged bytes are read as U+FFFD, and NULs are accepted.</param>
/// <param name="Sheet">The sheet of a workbook; null for the only one.</param>
internal sealed record TextFormat(TextContainer Container, int CodePage, int MarkBytes, bool CanSplit, bool IsLossy, string? Sheet)
{
    /// <summary>The number of leading bytes that <see cref="Detect"/> needs.</summary>
    public const int HeadBytes = 4;

    private const int Utf8Page = 65001, Utf16Page = 1200, Utf16BigPage = 1201, Utf32Page = 12000, Utf32BigPage = 12001;
    private const int AsciiPage = 20127, Gb18030Page = 54936;

    /// <summary>Longer marks come first, because the UTF-32 mark starts with the UTF-16 mark.</summary>
    private static readonly (byte[] Mark, int CodePage)[] Marks =
    [
        ([0xFF, 0xFE, 0x00, 0x00], Utf32Page),
        ([0x00, 0x00, 0xFE, 0xFF], Utf32BigPage),
        ([0xEF, 0xBB, 0xBF], Utf8Page),
        ([0xFF, 0xFE], Utf16Page),
        ([0xFE, 0xFF], Utf16BigPage),
        ([0x84, 0x31, 0x95, 0x33], Gb18030Page),
    ];

    private static readonly ConcurrentDictionary<int, bool> KeepLines = new();

    /// <summary>Uncompressed UTF-8 without a byte-order mark.</summary>
    public static TextFormat Plain { get; } = new(TextContainer.None, Utf8Page, 0, CanSplit: true, IsLossy: false, Sheet: null);

    [JsonIgnore]
    public bool IsCompressed => Container != TextContainer.None;

    /// <summary>Whether the decompressed bytes have to be converted.</summary>
    [JsonIgnore]
    public bool IsDecoded => CodePage != Utf8Page || IsLossy;

    /// <summary>Whether the bytes after the byte-order mark are the text.</summary>
    [JsonIgnore]
    public bool IsPlain => !IsCompressed && !IsDecoded;

    /// <summary>The name of its encoding.</summary>
    [JsonIgnore]
    public string Name => TextEncodings.Get(CodePage).WebName;

    /// <summary>The bytes of a line feed.</summary>
    [JsonIgnore]
    public byte[] LineFeed => CodePage switch
    {
        Utf16Page => [0x0A, 0x00],
        Utf16BigPage => [0x00, 0x0A],
        Utf32Page => [0x0A, 0x00, 0x00, 0x00],
        Utf32BigPage => [0x00, 0x00, 0x00, 0x0A],
        _ => [0x0A],
    };

    /// <summary>
    /// Whether line feeds can be found without decoding. False for encodings with shift sequences (ISO-2022, HZ), and where byte 0A is
    /// another character (EBCDIC).
    /// </summary>
    [JsonIgnore]
    public bool KeepsLines => IsUnicode || KeepLines.GetOrAdd(CodePage, codePage =>
        codePage is not ((>= 50220 and <= 50229) or 52936) && Enumerable.Range(0, 256).All(lead => KeepsLineAfter((byte)lead)));

    private bool IsUnicode => CodePage is Utf8Page or Utf16Page or Utf16BigPage or Utf32Page or Utf32BigPage or Gb18030Page;

    /// <summary>What invalid bytes are decoded to. Valid Unicode text may have U+FFFD, so it takes a noncharacter.</summary>
    private string Damage => IsUnicode && !IsLossy ? "\uFFFF" : "\uFFFD";

    /// <summary>The format of a file without a byte-order mark or a container, given the user's option.</summary>
    /// <exception cref="TableException">The encoding is not known.</exception>
    public static TextFormat Of(string? encoding)
    {
        if (encoding is null)
            return Plain;

        var codePage = TextEncodings.Find(encoding, out var isLossy) ?? throw new TableException(TextEncodings.Unknown(encoding));
        return Plain with { CodePage = codePage == AsciiPage ? Utf8Page : codePage, IsLossy = isLossy };
    }

    /// <summary>The compression that a file's extension indicates.</summary>
    public static TextContainer CompressionOf(string path) =>
        path.EndsWith(".gz", StringComparison.OrdinalIgnoreCase) ? TextContainer.Gzip
        : path.EndsWith(".zst", StringComparison.OrdinalIgnoreCase) ? TextContainer.Zstd
        : TextContainer.None;

    /// <summary>Returns a file's format, if this one is the user's option.</summary>
    /// <param name="head">The first bytes of the file.</param>
    /// <param name="open">Opens the file. It is called only for a compressed one.</param>
    /// <param name="path">The file.</param>
    /// <param name="workbooks">Which sheet to read if the file is a workbook; null if workbooks are not read.</param>
    /// <exception cref="TableException">The file cannot be decompressed.</exception>
    public TextFormat Detect(ReadOnlySpan<byte> head, Func<Stream> open, string path, SheetChoice? workbooks)
    {
        // The second signature is that of a workbook with a password. Some programs name CSV files .xlsx.
        var isOfficeFile = head is [0x50, 0x4B, 0x03, 0x04, ..] or [0xD0, 0xCF, 0x11, 0xE0, ..];
        if (workbooks is not null && isOfficeFile && WorkbookText.IsWorkbook(path))
            return Plain with { Container = TextContainer.Workbook, CanSplit = false, Sheet = workbooks.Sheet };

        if (workbooks is not null && head.IsEmpty && WorkbookText.IsWorkbook(path))
            throw new TableException($"The workbook {path} is empty: it has 0 bytes. Save or copy it again.");

        var format = this with { Container = CompressionOf(head, path) };
        if (format.IsCompressed)
        {
            var start = new byte[HeadBytes];
            using var text = format.Decompress(open(), path);
            head = start.AsSpan(0, text.ReadAtLeast(start, start.Length, throwOnEndOfStream: false));
        }

        foreach (var (mark, codePage) in Marks)
        {
            if (format.MarkBytes == 0 && head.StartsWith(mark))
                format = format with { CodePage = codePage, MarkBytes = mark.Length };
        }

        return format with { CanSplit = !format.IsCompressed && format.KeepsLines };
    }

    /// <summary>The content of the container, with its byte-order mark. The bytes of a workbook must be seekable.</summary>
    public Stream Decompress(Stream bytes, string path) => Container switch
    {
        TextContainer.Gzip => new GzipText(bytes, path),
        TextContainer.Zstd => new ZstdText(bytes, path),
        TextContainer.Workbook => WorkbookText.Open(bytes, path, Sheet),
        _ => bytes,
    };

    /// <summary>The text of a whole file, not yet validated. The result owns the bytes.</summary>
    /// <exception cref="TableException">A workbook cannot be read.</exception>
    public Stream Open(Stream bytes, string path)
    {
        var content = Decompress(bytes, path);
        content.ReadAtLeast(stackalloc byte[MarkBytes], MarkBytes, throwOnEndOfStream: false);
        return Decode(content);
    }

    /// <summary>Converts decompressed lines to UTF-8.</summary>
    public Stream Decode(Stream lines) => IsDecoded ? Encoding.CreateTranscodingStream(lines, Decoding(), Encoding.UTF8) : lines;

    /// <inheritdoc cref="Decode(Stream)"/>
    public ReadOnlySpan<byte> Decode(ReadOnlySpan<byte> lines) => IsDecoded ? Encoding.UTF8.GetBytes(Decoding().GetString(lines)) : lines;

    /// <summary>Makes decoded text throw a <see cref="TableException"/> where it is not valid.</summary>
    /// <param name="text">The text from the start of a line. The result owns it.</param>
    /// <param name="path">The file, for errors.</param>
    /// <param name="linesBefore">Returns the number of lines before that one, for errors; null if there are none.</param>
    public Stream Validate(Stream text, string path, Func<long>? linesBefore = null) => IsLossy || Container == TextContainer.Workbook
        ? text
        : new ValidText(text, this, line => Refusal(path, line + (linesBefore?.Invoke() ?? 0)));

    /// <summary>
    /// Returns the length of the valid beginning of decoded text. A NUL is not valid, because UTF-16 without a mark would pass as UTF-8.
    /// </summary>
    public int ValidLength(ReadOnlySpan<byte> text)
    {
        if (IsLossy || Container == TextContainer.Workbook)
            return text.Length;

        text = text.IndexOf((byte)0) is >= 0 and var nul ? text[..nul] : text;
        if (IsDecoded)
            return text.IndexOf(Encoding.UTF8.GetBytes(Damage)) is >= 0 and var damage ? damage : text.Length;

        var valid = Utf8.IsValid(text) ? text.Length : 0;
        while (Rune.DecodeFromUtf8(text[valid..], out _, out var length) == OperationStatus.Done)
            valid += length;
        return valid;
    }

    /// <summary>The error for a line that is not valid.</summary>
    public string Refusal(string path, long line) => $"Line {line} of {path} is not {Name} text. "
        + "Set the encoding option to the file's encoding, such as windows-1252 or utf-16, "
        + $"or to {Name}{TextEncodings.Lossy} to accept damaged bytes and NULs. If the file is an archive, extract it.";

    private static TextContainer CompressionOf(ReadOnlySpan<byte> head, string path) => head switch
    {
        [0x1F, 0x8B, ..] => TextContainer.Gzip,

        // The second signature is that of a skippable frame, as pzstd writes it.
        [0x28, 0xB5, 0x2F, 0xFD, ..] or [>= 0x50 and <= 0x5F, 0x2A, 0x4D, 0x18, ..] => TextContainer.Zstd,

        // The file may be cut off within its signature.
        { Length: > 0 and < HeadBytes } => CompressionOf(path),
        _ => TextContainer.None,
    };

    /// <summary>Whether a line feed after this byte survives or forms an invalid pair, and the byte is not a second line feed.</summary>
    private bool KeepsLineAfter(byte lead) => Decoding().GetString([lead, 0x0A]) is [.., '\n'] or "\uFFFD"
        && (lead == 0x0A || !Decoding().GetString([lead]).Contains('\n', StringComparison.Ordinal));

    private Encoding Decoding()
    {
        var encoding = (Encoding)TextEncodings.Get(CodePage).Clone();
        encoding.DecoderFallback = new DecoderReplacementFallback(Damage);
        return encoding;
    }
}

/// <summary>Indicates that workbooks are read as tables.</summary>
/// <param name="Sheet">The name of the sheet; null for the only visible one with data.</param>
internal sealed record SheetChoice(string? Sheet);
