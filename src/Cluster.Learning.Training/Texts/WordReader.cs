using System.Text;

namespace Cluster.Learning.Training;

/// <summary>
/// Splits one text at a time as scikit-learn does, into runs of at least two letters, digits or underscores, or single characters.
/// <see cref="Onnx.TextGraph"/> must follow the same rules.
/// </summary>
internal sealed class WordReader(TermRules rules)
{
    // Each word is followed by one space, so that a term of several words is a slice.
    private char[] _letters = [];
    private int[] _starts = [];

    /// <summary>The number of words in the text.</summary>
    public int Count { get; private set; }

    /// <summary>The lowercase form of a letter inside a word.</summary>
    public static Rune Lower(Rune letter) => letter.Value == 'İ' ? new Rune('i') : Rune.ToLowerInvariant(letter);

    /// <summary>Consecutive words with spaces between them. Valid until the next text is read.</summary>
    public ReadOnlySpan<char> Term(int first, int words) =>
        _letters.AsSpan(_starts[first]..(_starts[first + words] - (rules.ByCharacter ? 0 : 1)));

    public void Read(ReadOnlySpan<char> text)
    {
        if (_starts.Length <= text.Length)
            (_letters, _starts) = (new char[2 * text.Length], new int[text.Length + 1]);
        Count = 0;
        if (rules.ByCharacter)
            ReadCharacters(text);
        else
            ReadWords(text, rules.Lowercase);
    }

    private static bool IsSpace(char unit) => char.IsWhiteSpace(unit) || unit is >= '\x1c' and <= '\x1f';

    // Two or more white space characters count as one space.
    private void ReadCharacters(ReadOnlySpan<char> text)
    {
        for (int next = 0, units; next < text.Length; next += units, Count++)
        {
            _ = Rune.DecodeFromUtf16(text[next..], out var letter, out units);
            for (; IsSpace(text[next]) && next + units < text.Length && IsSpace(text[next + units]); units++)
                letter = new Rune(' ');
            letter = rules.Lowercase ? Lower(letter) : letter;
            _starts[Count + 1] = _starts[Count] + letter.EncodeToUtf16(_letters.AsSpan(_starts[Count]));
        }
    }

    private void ReadWords(ReadOnlySpan<char> text, bool lowercase)
    {
        for (var next = 0; next < text.Length;)
        {
            var (end, length, last) = (_starts[Count], 0, 0);
            while (next < text.Length)
            {
                var unit = text[next];
                if (char.IsAscii(unit))
                {
                    next++;
                    if (!char.IsAsciiLetterOrDigit(unit) && unit != '_')
                        break;
                    _letters[end++] = lowercase && char.IsAsciiLetterUpper(unit) ? (char)(unit | 0x20) : unit;
                }
                else
                {
                    _ = Rune.DecodeFromUtf16(text[next..], out var letter, out var units);
                    next += units;
                    if (!Rune.IsLetter(letter) && !Rune.IsNumber(letter))
                        break;
                    end += (lowercase ? Lower(letter) : letter).EncodeToUtf16(_letters.AsSpan(end));
                }
                (length, last) = (length + 1, unit);

                // Python lowers this letter to an i and a combining dot, which ends the word.
                if (last == 'İ' && lowercase)
                    break;
            }

            if (length < 2)
                continue;
            if (last == 'Σ' && lowercase)
                _letters[end - 1] = 'ς';
            _letters[end] = ' ';
            _starts[++Count] = end + 1;
        }
    }
}
