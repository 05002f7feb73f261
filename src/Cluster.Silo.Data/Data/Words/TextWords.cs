using System.Buffers;
using System.Text;

namespace Cluster.Silo.Data.Words;

/// <summary>
/// Finds natural-language words: segments between Unicode word boundaries (UAX #29) that contain a letter or digit, without surrounding
/// connectors. Scripts that need a dictionary for segmentation (Thai, Lao, Khmer, Burmese) are split at spaces instead.
/// </summary>
internal static class TextWords
{
    public static void Scan<TSink>(ReadOnlySpan<byte> text, ref TSink sink)
        where TSink : struct, IWordSink, allows ref struct
    {
        for (var i = 0; i < text.Length;)
        {
            var part = PartAt(text, i, out var length);
            if (part is WordPart.Letter or WordPart.Digit or WordPart.HebrewLetter or WordPart.Katakana or WordPart.Single)
            {
                var end = EndOfWord(text, i, part, length);
                sink.Word(text, i, end - i);
                length = end - i;
            }

            i += length;
        }
    }

    /// <summary>Returns the end of a word, given the offset, class and byte length of its first character.</summary>
    private static int EndOfWord(ReadOnlySpan<byte> text, int start, WordPart last, int length)
    {
        var end = start + length;

        // The punctuation after the last letter or digit, which may join it to the next one.
        var between = WordPart.None;
        for (var i = end; i < text.Length; i += length)
        {
            var part = PartAt(text, i, out length);
            switch (part)
            {
                case WordPart.Mark when i == end:
                    end += length;
                    break;
                case WordPart.Mark or WordPart.Ignored:
                    break;
                case WordPart.Connector when last != WordPart.Single && between is WordPart.None or WordPart.Connector:
                    between = part;
                    break;
                case WordPart.Letter or WordPart.HebrewLetter or WordPart.Digit or WordPart.Katakana when Joins(last, between, part):
                    end = i + length;
                    last = part;
                    between = WordPart.None;
                    break;
                case WordPart.Between or WordPart.BetweenLetters or WordPart.BetweenDigits or WordPart.BetweenHebrewLetters
                    when between == WordPart.None:
                    between = part;
                    break;
                default:
                    return end;
            }
        }

        return end;
    }

    private static bool Joins(WordPart last, WordPart between, WordPart next)
    {
        var areLetters = last is WordPart.Letter or WordPart.HebrewLetter && next is WordPart.Letter or WordPart.HebrewLetter;
        var areDigits = last == WordPart.Digit && next == WordPart.Digit;
        return between switch
        {
            WordPart.None => last == WordPart.Katakana ? next == WordPart.Katakana : last != WordPart.Single && next != WordPart.Katakana,
            WordPart.Connector => true,
            WordPart.Between => areLetters || areDigits,
            WordPart.BetweenLetters => areLetters,
            WordPart.BetweenDigits => areDigits,
            _ => last == WordPart.HebrewLetter && next == WordPart.HebrewLetter,
        };
    }

    private static WordPart PartAt(ReadOnlySpan<byte> text, int at, out int length)
    {
        if (text[at] < 0x80)
        {
            length = 1;
            return WordParts.OfAscii(text[at]);
        }

        return Rune.DecodeFromUtf8(text[at..], out var rune, out length) == OperationStatus.Done ? WordParts.Of(rune) : WordPart.None;
    }
}
