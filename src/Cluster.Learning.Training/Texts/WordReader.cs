using System.Text;

namespace Cluster.Learning.Training;

/// <summary>
/// Splits one text at a time into words as scikit-learn does: runs of at least two letters, digits or underscores.
/// <see cref="Onnx.TextGraph"/> must follow the same rules.
/// </summary>
internal sealed class WordReader(bool lowercase)
{
    // Each word is followed by one space, so that a term of several words is a slice.
    private char[] _letters = [];
    private int[] _starts = [];

    /// <summary>The number of words in the text.</summary>
    public int Count { get; private set; }

    /// <summary>The lowercase form of a letter inside a word.</summary>
    public static Rune Lower(Rune letter) => letter.Value == 'İ' ? new Rune('i') : Rune.ToLowerInvariant(letter);

    /// <summary>Consecutive words with spaces between them. Valid until the next text is read.</summary>
    public ReadOnlySpan<char> Term(int first, int words) => _letters.AsSpan(_starts[first]..(_starts[first + words] - 1));

    public void Read(ReadOnlySpan<char> text)
    {
        if (_starts.Length <= text.Length)
            (_letters, _starts) = (new char[2 * text.Length], new int[text.Length + 1]);
        Count = 0;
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
