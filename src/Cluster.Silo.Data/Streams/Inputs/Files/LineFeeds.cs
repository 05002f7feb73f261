using System.Runtime.InteropServices;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>Finds lines in undecoded text. In UTF-16 and UTF-32, a line feed must be aligned to a code unit.</summary>
internal static class LineFeeds
{
    /// <summary>The length of the first line with its line feed; 0 when it has none.</summary>
    public static int EndOfFirst(ReadOnlySpan<byte> text, ReadOnlySpan<byte> lineFeed)
    {
        for (var from = 0; text[from..].IndexOf(lineFeed) is >= 0 and var found; from += found + 1)
        {
            if ((from + found) % lineFeed.Length == 0)
                return from + found + lineFeed.Length;
        }

        return 0;
    }

    /// <summary>The length of the given number of leading lines, which must exist.</summary>
    public static int EndOf(int lines, ReadOnlySpan<byte> text, ReadOnlySpan<byte> lineFeed)
    {
        var end = 0;
        for (var line = 0; line < lines; line++)
            end += EndOfFirst(text[end..], lineFeed);

        return end;
    }

    public static int Count(ReadOnlySpan<byte> text, ReadOnlySpan<byte> lineFeed) => lineFeed.Length switch
    {
        1 => text.Count(lineFeed[0]),
        2 => MemoryMarshal.Cast<byte, short>(text).Count(MemoryMarshal.Read<short>(lineFeed)),
        _ => MemoryMarshal.Cast<byte, int>(text).Count(MemoryMarshal.Read<int>(lineFeed)),
    };

    /// <summary>The length of all whole lines.</summary>
    public static int EndOfLast(ReadOnlySpan<byte> text, ReadOnlySpan<byte> lineFeed)
    {
        for (var to = text.Length; text[..to].LastIndexOf(lineFeed) is >= 0 and var found; to = found + lineFeed.Length - 1)
        {
            if (found % lineFeed.Length == 0)
                return found + lineFeed.Length;
        }

        return 0;
    }
}
