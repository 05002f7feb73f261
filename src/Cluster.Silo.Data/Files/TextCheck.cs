using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Cluster.Silo.Files;

/// <summary>Detects text that was read in the wrong encoding. It samples each chunk, so that reading stays fast.</summary>
internal static class TextCheck
{
    private const int SampleBytes = 64 * 1024;

    /// <summary>If at least one in this many non-ASCII characters is invalid, the cause is the encoding, not isolated damage.</summary>
    private const int TolerableShare = 100;

    private static ReadOnlySpan<byte> Replacement => [0xEF, 0xBF, 0xBD];

    /// <summary>
    /// Whether a chunk is not text in the encoding that it was read in. Decoded text has U+FFFD where a character was invalid.
    /// </summary>
    public static bool IsGarbled(ReadOnlySpan<byte> lines, bool isDecoded)
    {
        var sample = lines[..BeginningOfCharacter(lines, Math.Min(lines.Length, SampleBytes))];
        if (isDecoded ? sample.IndexOf(Replacement) < 0 : Utf8.IsValid(sample))
            return false;

        var (valid, invalid) = (0L, 0L);
        for (var next = NextBeyondAscii(sample); next >= 0; next = NextBeyondAscii(sample))
        {
            sample = sample[next..];
            var isValid = Rune.DecodeFromUtf8(sample, out var rune, out var consumed) == OperationStatus.Done
                && !(isDecoded && rune == Rune.ReplacementChar);
            (valid, invalid) = isValid ? (valid + 1, invalid) : (valid, invalid + 1);
            sample = sample[consumed..];
        }

        return invalid * TolerableShare >= valid + invalid;
    }

    private static int NextBeyondAscii(ReadOnlySpan<byte> text) => text.IndexOfAnyInRange((byte)0x80, (byte)0xFF);

    private static int BeginningOfCharacter(ReadOnlySpan<byte> text, int at)
    {
        const int Longest = 4;
        var from = at;
        while (from < text.Length && from > at - Longest && from > 0 && (text[from] & 0xC0) == 0x80)
            from--;

        return from;
    }
}
