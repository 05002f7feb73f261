using SkiaSharp;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Cluster.Learning.Media;

/// <summary>Reads image metadata that Skia does not report.</summary>
internal static class ImageHeaders
{
    private const int OrientationTag = 0x112;

    /// <summary>Whether a JPEG file has its end marker. Skia decodes the first part of a progressive file as a blurred image.</summary>
    public static bool JpegEnds(ReadOnlySpan<byte> file)
    {
        // The segments before the first scan may hold a thumbnail, which has its own end marker.
        var rest = file[2..];
        while (rest is [0xFF, not (0xDA or 0xFF), _, _, ..])
            rest = rest[Math.Min(rest.Length, 2 + ReadUInt16BigEndian(rest[2..]))..];
        return rest.IndexOf<byte>([0xFF, 0xD9]) >= 0;
    }

    /// <summary>The content of a chunk; empty if the file lacks the chunk or is not a PNG file.</summary>
    public static ReadOnlySpan<byte> PngChunk(ReadOnlySpan<byte> file, ReadOnlySpan<byte> name)
    {
        var rest = file is [0x89, ..] ? file[8..] : [];
        while (rest.Length >= 12 && ReadInt32BigEndian(rest) is >= 0 and var length && length <= rest.Length - 12)
        {
            if (rest[4..].StartsWith(name))
                return rest.Slice(8, length);
            rest = rest[(length + 12)..];
        }
        return [];
    }

    /// <summary>The orientation in a PNG file's EXIF data, or null.</summary>
    public static SKEncodedOrigin? PngOrigin(ReadOnlySpan<byte> file)
    {
        var exif = PngChunk(file, "eXIf"u8).ToArray();
        if (exif.Length < 8)
            return null;
        var isBigEndian = exif[0] == 'M';
        long directory = isBigEndian ? ReadUInt32BigEndian(exif.AsSpan(4)) : ReadUInt32LittleEndian(exif.AsSpan(4));
        for (var entry = directory + 2; entry + 12 <= exif.Length && entry < directory + 12 * Short(directory); entry += 12)
        {
            if (Short(entry) == OrientationTag)
                return (SKEncodedOrigin)Short(entry + 8);
        }
        return null;

        int Short(long at) => isBigEndian ? exif[at] << 8 | exif[at + 1] : exif[at + 1] << 8 | exif[at];
    }
}
