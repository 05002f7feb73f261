using System.Text;
using System.Text.Json.Serialization;
using Cluster.Data;
using Cluster.Formats;

namespace Cluster.Silo.Files;

/// <summary>The compression and encoding of a text file.</summary>
/// <param name="CodePage">The code page of its encoding.</param>
/// <param name="MarkBytes">The length of its byte-order mark, after decompression.</param>
/// <param name="IsCompressed">
/// Whether the file is compressed, by default with gzip. Older silos treat every compressed file as gzip, and reject other formats.
/// </param>
/// <param name="CanSplit">Whether reading can start at any line. The plan fixes this, so that all silos compute the same splits.</param>
/// <param name="LooksUtf8">Whether it looks like UTF-8 although the user named another encoding.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.TextFormat")]
internal sealed record TextFormat(
    [property: Id(0)] int CodePage,
    [property: Id(1)] int MarkBytes,
    [property: Id(2), JsonPropertyName("IsGzip")] bool IsCompressed,
    [property: Id(3)] bool CanSplit,
    [property: Id(4)] bool LooksUtf8 = false)
{
    /// <summary>Uncompressed UTF-8 without a byte-order mark.</summary>
    public static TextFormat Plain { get; } = new(TextEncodings.Utf8, 0, false, true);

    [Id(5)]
    public bool IsZstd { get; init; }

    /// <summary>Whether it is an Excel workbook, whose text is a sheet as CSV.</summary>
    [Id(6)]
    public bool IsWorkbook { get; init; }

    /// <summary>The sheet of a workbook; null for the first.</summary>
    [Id(7)]
    public string? Sheet { get; init; }

    /// <summary>Whether the file is uncompressed UTF-8, with or without a byte-order mark.</summary>
    [JsonIgnore]
    public bool IsUtf8 => CodePage == TextEncodings.Utf8 && !IsCompressed;

    [JsonIgnore]
    public Encoding Encoding => TextEncodings.Get(CodePage) ?? throw new InputException($"This silo does not know code page {CodePage}.");

    /// <summary>The name of its encoding.</summary>
    [JsonIgnore]
    public string Name => CodePage == TextEncodings.Utf8 ? "UTF-8" : Encoding.WebName;

    /// <summary>The bytes of a line feed.</summary>
    [JsonIgnore]
    public byte[] LineFeed => CodePage switch
    {
        1200 => [0x0A, 0x00],
        1201 => [0x00, 0x0A],
        12000 => [0x0A, 0x00, 0x00, 0x00],
        12001 => [0x00, 0x00, 0x00, 0x0A],
        _ => [0x0A],
    };

    /// <summary>Detects the compression or container from a file's first bytes. Assumes that the text inside is UTF-8.</summary>
    /// <param name="head">The first bytes of the file.</param>
    /// <param name="path">The file.</param>
    /// <param name="workbooks">Which sheet to read if the file is a workbook; null to treat workbooks as any other archive.</param>
    public static TextFormat ContainerOf(ReadOnlySpan<byte> head, string path, SheetChoice? workbooks)
    {
        var compressed = Plain with { IsCompressed = true, CanSplit = false };
        return TextDetection.IsGzip(head) ? compressed
            : TextDetection.IsZstd(head) ? compressed with { IsZstd = true }
            : workbooks is not null && WorkbookText.IsWorkbook(path) && TextDetection.IsOfficeFile(head)
                ? compressed with { IsWorkbook = true, Sheet = workbooks.Sheet }
            : Plain;
    }

    /// <summary>Returns the same container format with the specified encoding.</summary>
    public TextFormat With(Encoding encoding, int markBytes) => this with
    {
        CodePage = TextEncodings.IsUtf8(encoding) ? TextEncodings.Utf8 : encoding.CodePage,
        MarkBytes = markBytes,
        CanSplit = CanSplit && TextEncodings.KeepsLines(encoding),
    };
}

/// <summary>Indicates that workbooks are read as tables.</summary>
/// <param name="Sheet">The name of the sheet; null for the first visible one with data.</param>
internal sealed record SheetChoice(string? Sheet);
