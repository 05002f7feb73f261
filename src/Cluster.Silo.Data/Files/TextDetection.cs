using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Cluster.Data;

namespace Cluster.Silo.Files;

/// <summary>Detects byte-order marks, compression formats and archives from a file's first bytes.</summary>
internal static class TextDetection
{
    /// <summary>The number of leading bytes that detection needs.</summary>
    public const int HeadBytes = 4096;

    private const int TarMagicAt = 257;

    /// <summary>The offset after <c>BZh</c> and the block size.</summary>
    private const int Bzip2MagicAt = 4;

    /// <summary>Control characters that no text in UTF-8 has.</summary>
    private static readonly SearchValues<byte> Controls = SearchValues.Create(
        [1, 2, 3, 4, 5, 6, 7, 8, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25]);

    /// <summary>Longer marks come first, because the UTF-32 mark starts with the UTF-16 mark.</summary>
    private static readonly (byte[] Mark, int CodePage)[] Marks =
    [
        ([0xFF, 0xFE, 0x00, 0x00], 12000),
        ([0x00, 0x00, 0xFE, 0xFF], 12001),
        ([0xEF, 0xBB, 0xBF], TextEncodings.Utf8),
        ([0xFF, 0xFE], 1200),
        ([0xFE, 0xFF], 1201),
        ([0x84, 0x31, 0x95, 0x33], 54936),
    ];

    private static readonly (byte[] Magic, int At, string Name, string Remedy)[] Refused =
    [
        ([0x50, 0x4B, 0x03, 0x04], 0, "a zip archive (.zip, .docx, .xlsx, .epub and others are)",
            "Extract its text first, or read a workbook named .xlsx with ReadCsv."),
        ([0x50, 0x4B, 0x05, 0x06], 0, "a zip archive", "Extract its text first."),
        ([0x28, 0xB5, 0x2F, 0xFD], 0, "compressed twice, first with zstd", "Decompress it once first."),
        ([0x1F, 0x8B, 0x08], 0, "compressed twice, first with gzip", "Decompress it once first."),
        ([0xFD, 0x37, 0x7A, 0x58, 0x5A, 0x00], 0, "compressed with xz", "Decompress it first: unxz."),
        ([0x31, 0x41, 0x59, 0x26, 0x53, 0x59], Bzip2MagicAt, "compressed with bzip2", "Decompress it first: bunzip2."),
        ([0x17, 0x72, 0x45, 0x38, 0x50, 0x90], Bzip2MagicAt, "compressed with bzip2", "Decompress it first: bunzip2."),
        ([0x37, 0x7A, 0xBC, 0xAF, 0x27, 0x1C], 0, "a 7z archive", "Extract its text first: 7z x."),
        ([0x52, 0x61, 0x72, 0x21, 0x1A, 0x07], 0, "a rar archive", "Extract its text first: unrar x."),
        ([0x04, 0x22, 0x4D, 0x18], 0, "compressed with lz4", "Decompress it first: unlz4."),
        ([0x4C, 0x5A, 0x49, 0x50, 0x01], 0, "compressed with lzip", "Decompress it first: lzip -d."),
        ([0x1F, 0x9D], 0, "compressed with compress (.Z)", "Decompress it first: uncompress."),
        ([0xFF, 0x06, 0x00, 0x00, 0x73, 0x4E, 0x61, 0x50, 0x70, 0x59], 0, "compressed with snappy", "Decompress it first."),
        ([0x75, 0x73, 0x74, 0x61, 0x72], TarMagicAt, "a tar archive", "Extract its text first: tar xf."),
    ];

    public static bool IsGzip(ReadOnlySpan<byte> head) => head.StartsWith((ReadOnlySpan<byte>)[0x1F, 0x8B, 0x08]);

    /// <summary>Whether a file begins with a frame of zstd, or with a skippable one as pzstd writes it.</summary>
    public static bool IsZstd(ReadOnlySpan<byte> head) =>
        head is [0x28, 0xB5, 0x2F, 0xFD, ..] or [>= 0x50 and <= 0x5F, 0x2A, 0x4D, 0x18, ..];

    /// <summary>Whether a file begins as a workbook does, or as one with a password. Some programs name CSV files .xlsx.</summary>
    public static bool IsOfficeFile(ReadOnlySpan<byte> head) => head is [0x50, 0x4B, 0x03, 0x04, ..] or [0xD0, 0xCF, 0x11, 0xE0, ..];

    /// <summary>Identifies an unsupported format from the decompressed bytes, with a remedy. Null if the file is supported.</summary>
    public static (string Name, string Remedy)? Refusal(ReadOnlySpan<byte> head)
    {
        foreach (var (magic, at, name, remedy) in Refused)
        {
            if (head.Length >= at + magic.Length && head[at..].StartsWith(magic))
                return (name, remedy);
        }

        return null;
    }

    /// <summary>
    /// Returns the encoding and the length of the byte-order mark. A mark takes precedence over the declared encoding, and that over
    /// detection. UTF-16 and UTF-32 are detected without a mark, and everything else is UTF-8.
    /// </summary>
    /// <param name="head">The text's first bytes, at most <see cref="HeadBytes"/>.</param>
    /// <param name="declared">The encoding that the user named, or null.</param>
    public static (Encoding Encoding, int MarkBytes) EncodingOf(ReadOnlySpan<byte> head, Encoding? declared)
    {
        foreach (var (mark, codePage) in Marks)
        {
            if (head.StartsWith(mark))
                return (TextEncodings.Get(codePage)!, mark.Length);
        }

        return (declared ?? WideEncodingOf(head) ?? Encoding.UTF8, 0);
    }

    /// <summary>
    /// Whether a text is UTF-8 beyond ASCII although another encoding was declared: bytes of legacy encodings are hardly ever valid UTF-8.
    /// </summary>
    public static bool LooksUtf8(ReadOnlySpan<byte> head, Encoding declared)
    {
        // The last character of a sample may be cut.
        var text = head.Length < HeadBytes ? head : head[..(head.LastIndexOfAnyInRange((byte)0x00, (byte)0x7F) + 1)];
        var isLegacy = !TextEncodings.IsUtf8(declared) && !TextEncodings.IsWide(declared);
        return isLegacy && !Ascii.IsValid(text) && Utf8.IsValid(text);
    }

    /// <summary>
    /// Detects UTF-16 or UTF-32 without a byte-order mark, or returns null. UTF-8 text has no NUL bytes, but in these encodings each ASCII
    /// character has them at fixed positions. The rest must decode to plausible text.
    /// </summary>
    private static Encoding? WideEncodingOf(ReadOnlySpan<byte> head)
    {
        if (!head.Contains((byte)0))
            return null;

        foreach (var codePage in (ReadOnlySpan<int>)[12000, 12001])
        {
            if (TextEncodings.Get(codePage)! is var utf32 && head.Length >= 4 && IsText(utf32, head[..(head.Length & ~3)]))
                return utf32;
        }

        var even = head[..(head.Length & ~1)];
        var (low, high) = CountNuls(even);
        return (low, high) switch
        {
            (0, > 0) when LooksWide(1200, even, high) => TextEncodings.Get(1200),
            ( > 0, 0) when LooksWide(1201, even, low) => TextEncodings.Get(1201),
            _ => null,
        };
    }

    /// <summary>Counts the NUL bytes at even and odd offsets.</summary>
    private static (int Even, int Odd) CountNuls(ReadOnlySpan<byte> text)
    {
        var (even, odd) = (0, 0);
        for (var i = 0; i + 1 < text.Length; i += 2)
        {
            even += text[i] == 0 ? 1 : 0;
            odd += text[i + 1] == 0 ? 1 : 0;
        }

        return (even, odd);
    }

    /// <summary>
    /// Fields that are separated by NULs (<c>find -print0</c>) may decode as UTF-16, too. They have few NULs, and are UTF-8 without control
    /// characters; UTF-16 with few ASCII characters is not: its other characters give invalid UTF-8 or, in Cyrillic and Arabic, control
    /// characters.
    /// </summary>
    private static bool LooksWide(int codePage, ReadOnlySpan<byte> text, int nuls)
    {
        var isNulSeparated = nuls * 3 < text.Length && !text.ContainsAny(Controls) && Utf8.IsValid(text);
        return !isNulSeparated && IsText(TextEncodings.Get(codePage)!, text);
    }

    private static bool IsText(Encoding encoding, ReadOnlySpan<byte> bytes)
    {
        // A pair of surrogates may be cut at the end of the sample.
        var text = encoding.GetString(bytes).AsSpan();
        text = text is [.., '\uFFFD'] ? text[..^1] : text;
        foreach (var rune in text.EnumerateRunes())
        {
            if (rune == Rune.ReplacementChar
                || Rune.GetUnicodeCategory(rune) is UnicodeCategory.OtherNotAssigned or UnicodeCategory.PrivateUse
                || IsForeignControl(rune))
            {
                return false;
            }
        }

        return !text.IsEmpty;
    }

    /// <summary>Text may contain white space, the end-of-file mark of DOS, and escape sequences.</summary>
    private static bool IsForeignControl(Rune rune) => Rune.IsControl(rune) && !Rune.IsWhiteSpace(rune) && rune.Value is not (0x1A or 0x1B);
}
