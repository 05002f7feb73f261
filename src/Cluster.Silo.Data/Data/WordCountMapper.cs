using System.Text;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Data.Words;

namespace Cluster.Data;

/// <summary>
/// A mapper that emits each word with the value 1. Its settings are <c>words</c> (<c>Ascii</c>, <c>Unicode</c>, <c>Space</c> or
/// <c>Text</c>; see <see cref="WordDefinition"/>), <c>foldCase</c> (<c>true</c> or <c>false</c>) and <c>stopWords</c> (words to exclude,
/// one per line). With <see cref="WordDefinition.Space"/>, empty words are emitted as the empty key.
/// </summary>
public sealed class WordCountMapper : Mapper
{
    private WordDefinition _words;
    private bool _foldCase;
    private KeyTable? _stopWords;
    private byte[] _folded = [];

    /// <summary>Whether its words are runs of bytes, so that its count is exact for any file.</summary>
    internal bool CountsBytes => _words is WordDefinition.Ascii or WordDefinition.Space;

    /// <summary>Reads the settings <c>words</c>, <c>foldCase</c> and <c>stopWords</c>.</summary>
    public override void Configure(IReadOnlyDictionary<string, string> settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        _words = WordCountSettings.Words(settings);
        _foldCase = WordCountSettings.FoldCase(settings);
        _stopWords = WordCountSettings.StopWords(settings, _foldCase);
    }

    /// <summary>Emits each word of the lines with the value 1, except for the stop words.</summary>
    public override void Map(ReadOnlySpan<byte> lines, MapOutput output)
    {
        ArgumentNullException.ThrowIfNull(output);

        // Decided once per chunk, because few inputs need it.
        var foldsWords = _foldCase && !Ascii.IsValid(lines);
        if (_foldCase)
        {
            if (_folded.Length < lines.Length)
                _folded = new byte[lines.Length];

            CaseFolding.FoldAscii(lines, _folded);
            lines = _folded.AsSpan(0, lines.Length);
        }

        if (!foldsWords && output is Combiner { Sums: true } combiner)
        {
            var sink = new TableSink(combiner.Table, _stopWords, stackalloc TableSink.Found[TableSink.BatchSize]);
            var empty = Scan(lines, ref sink);
            sink.Flush(lines);
            EmitEmpty(empty, output);
            combiner.FlushWhenFull();
        }
        else
        {
            var sink = new OutputSink(output, foldsWords, _stopWords);
            EmitEmpty(Scan(lines, ref sink), output);
        }
    }

    /// <summary>Emits the empty word for an empty last line, if the words are <see cref="WordDefinition.Space"/>.</summary>
    public override void EndFile(bool lastLineIsEmpty, MapOutput output)
    {
        if (_words == WordDefinition.Space && lastLineIsEmpty)
            EmitEmpty(1, output);
    }

    private long Scan<TSink>(ReadOnlySpan<byte> lines, ref TSink sink)
        where TSink : struct, IWordSink, allows ref struct
    {
        switch (_words)
        {
            case WordDefinition.Space:
                return SpaceWords.Scan(lines, ref sink);
            case WordDefinition.Unicode:
                UnicodeWords.Scan(lines, ref sink);
                return 0;
            case WordDefinition.Text:
                TextWords.Scan(lines, ref sink);
                return 0;
            default:
                AsciiWords.Scan(lines, ref sink);
                return 0;
        }
    }

    private static void EmitEmpty(long count, MapOutput output)
    {
        if (count > 0)
            output.Emit([], count);
    }
}
