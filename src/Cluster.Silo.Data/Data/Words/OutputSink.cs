using System.Text;
using Cluster.Data;
using Cluster.Silo.Data.Pairs;

namespace Cluster.Silo.Data.Words;

/// <summary>Emits words one by one, and folds the case of those beyond ASCII if asked to.</summary>
internal struct OutputSink(MapOutput output, bool foldsCase, KeyTable? stopWords) : IWordSink
{
    private byte[] _folded = [];

    public void Word(ReadOnlySpan<byte> text, int start, int length)
    {
        var word = text.Slice(start, length);
        if (foldsCase && !Ascii.IsValid(word))
        {
            if (_folded.Length < CaseFolding.MaxLength(length))
                _folded = new byte[Math.Max(CaseFolding.MaxLength(length), 2 * _folded.Length)];

            word = _folded.AsSpan(0, CaseFolding.Fold(word, _folded));
        }

        if (stopWords is null || !stopWords.Contains(Key.Of(word)))
            output.Emit(word, 1);
    }
}
