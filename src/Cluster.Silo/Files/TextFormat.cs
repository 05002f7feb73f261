using System.Text;
using System.Text.Json.Serialization;
using Cluster.Data;

namespace Cluster.Silo.Files;

/// <summary>What stands between a file's bytes and its text in UTF-8.</summary>
/// <param name="CodePage">The code page of its encoding.</param>
/// <param name="MarkBytes">The length of its byte-order mark, behind the compression.</param>
/// <param name="IsGzip">Whether it is compressed.</param>
/// <param name="CanSplit">Whether it can be read from any line on. Decided once, in the plan, so that all silos cut the same splits.</param>
/// <param name="LooksUtf8">Whether it looks like UTF-8 although the user named another encoding.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.TextFormat")]
internal sealed record TextFormat(
    [property: Id(0)] int CodePage,
    [property: Id(1)] int MarkBytes,
    [property: Id(2)] bool IsGzip,
    [property: Id(3)] bool CanSplit,
    [property: Id(4)] bool LooksUtf8 = false)
{
    /// <summary>Bytes that are taken as they are, as UTF-8.</summary>
    public static TextFormat Plain { get; } = new(TextEncodings.Utf8, 0, false, true);

    /// <summary>Whether the text is the file's bytes, but for the mark.</summary>
    [JsonIgnore]
    public bool IsUtf8 => CodePage == TextEncodings.Utf8 && !IsGzip;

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

    /// <summary>The format of a text that is encoded in a way.</summary>
    public static TextFormat Of(Encoding encoding, int markBytes, bool isGzip) => new(
        TextEncodings.IsUtf8(encoding) ? TextEncodings.Utf8 : encoding.CodePage, markBytes, isGzip, !isGzip && TextEncodings.KeepsLines(encoding));
}
