using System.Collections.Concurrent;
using System.Globalization;
using System.Text;

namespace Cluster.Data;

/// <summary>
/// The encodings that text files may have: those of .NET and of System.Text.Encoding.CodePages, by the names that they have there, in
/// Python or in iconv. Invalid bytes decode to U+FFFD.
/// </summary>
internal static class TextEncodings
{
    /// <summary>The code page of UTF-8.</summary>
    public const int Utf8 = 65001;

    private const int Ascii = 20127;
    private const byte LineFeed = (byte)'\n';
    private static readonly ConcurrentDictionary<int, bool> KeepLines = new();

    /// <summary>The encoding of that name, or null when there is none.</summary>
    public static Encoding? Find(string name)
    {
        var plain = name.Trim().ToLowerInvariant().Replace('_', '-');
        return CodePageOf(plain) is { } codePage ? Get(codePage) : Get(name.Trim()) ?? Get(plain);
    }

    /// <summary>The encoding of a code page, or null when there is none.</summary>
    public static Encoding? Get(int codePage) => Try(() =>
        CodePagesEncodingProvider.Instance.GetEncoding(codePage, EncoderFallback.ReplacementFallback, Invalid)
        ?? Encoding.GetEncoding(codePage, EncoderFallback.ReplacementFallback, Invalid));

    /// <summary>Whether the encoding needs no conversion: UTF-8, or its subset ASCII.</summary>
    public static bool IsUtf8(Encoding encoding) => encoding.CodePage is Utf8 or Ascii;

    /// <summary>
    /// Whether line feeds can be found without decoding, so that reading can start at any line. False for stateful encodings with shift
    /// sequences (ISO-2022, HZ), and where byte 0A is another character (EBCDIC).
    /// </summary>
    public static bool KeepsLines(Encoding encoding) => KeepLines.GetOrAdd(encoding.CodePage, static (codePage, encoding) =>
        IsWide(encoding)
            || (codePage is not ((>= 50220 and <= 50229) or 52936)
                && Enumerable.Range(0, 256).All(lead => KeepsLine(encoding, (byte)lead))),
            encoding);

    /// <summary>True for UTF-16 and UTF-32.</summary>
    public static bool IsWide(Encoding encoding) => encoding is UnicodeEncoding or UTF32Encoding;

    private static DecoderFallback Invalid { get; } = new DecoderReplacementFallback("\uFFFD");

    /// <summary>
    /// Whether a line feed after this byte survives or forms an invalid pair, and the byte is not a second line feed code.
    /// </summary>
    private static bool KeepsLine(Encoding encoding, byte lead) =>
        encoding.GetString([lead, LineFeed]) is [.., '\n'] or "\uFFFD"
            && (lead == LineFeed || !encoding.GetString([lead]).Contains('\n', StringComparison.Ordinal));

    /// <summary>Code pages by number (<c>1252</c>, <c>cp1252</c>), and the names without a hyphen, which .NET does not know.</summary>
    private static int? CodePageOf(string name) => name switch
    {
        "utf8" or "utf-8-sig" => Utf8,
        "utf16" => 1200,
        "utf32" => 12000,
        "latin-1" => 28591,
        _ => int.TryParse(
            name.StartsWith("cp", StringComparison.Ordinal) ? name[2..] : name,
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var number)
            && number > 0 ? number : null,
    };

    private static Encoding? Get(string name) => Try(() =>
        CodePagesEncodingProvider.Instance.GetEncoding(name, EncoderFallback.ReplacementFallback, Invalid)
        ?? Encoding.GetEncoding(name, EncoderFallback.ReplacementFallback, Invalid));

    private static Encoding? Try(Func<Encoding> get)
    {
        try
        {
            return get();
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }
}
