namespace Cluster.Formats;

/// <summary>Reads the rows of edge lists. See <see cref="RowSyntax"/>.</summary>
internal sealed partial class CsvTokenizer
{
    /// <summary>The line of the first skipped comment that could also be an edge.</summary>
    public long? DoubtfulComment { get; private set; }

    private bool SplitsAtBlanks => (syntax & RowSyntax.Blanks) != 0;

    private bool SkipsAllComments => (syntax & RowSyntax.AllComments) != 0;

    /// <summary>Whether a text begins like #tag, which may be a comment or a vertex.</summary>
    public static bool IsTag(ReadOnlySpan<byte> text) =>
        text is [(byte)'#' or (byte)'%', ..] && text.TrimStart("#%_"u8) is [var next, ..]
        && (next > 127 || char.IsAsciiLetterOrDigit((char)next));

    // Returns the same as Parse. A comment is a row without fields.
    private int? ParseEdge()
    {
        _fields.Clear();
        var place = SkipBlanks(_next);
        if ((syntax & (RowSyntax.Comments | RowSyntax.AllComments)) != 0 && BeginsComment(place))
        {
            var end = SkipLine(place);
            var line = _buffer.AsSpan(place..(end ?? place));
            var spacesMayBeProse = separator == ' ' && SkipsAllComments;
            if (IsTag(line) || (line.Contains(separator) && !spacesMayBeProse))
                DoubtfulComment ??= Line;

            return end;
        }

        if (!SplitsAtBlanks)
            return Parse();

        while (place < _length && _buffer[place] is not ((byte)'\n' or (byte)'\r')
            && !(Count >= 2 && BeginsTrailingComment(place)))
        {
            if ((_buffer[place] == _quote ? ParseQuoted(place) : AddPlain(place)) is not { } after)
                return null;

            place = SkipBlanks(after);
        }

        return SkipLine(place);
    }

    private bool HasMarker(int place) => place < _length && _buffer[place] is (byte)'#' or (byte)'%';

    private bool IsMarkerWord(int place) =>
        _buffer.AsSpan(place.._length).TrimStart("#%"u8) is not [var next, ..] || next <= ' ' || next == separator;

    private bool BeginsComment(int place) => HasMarker(place) && (SkipsAllComments || IsMarkerWord(place));

    private bool BeginsTrailingComment(int place) => SkipsAllComments && _buffer[place] == '#' && IsMarkerWord(place);

    private int SkipBlanks(int place)
    {
        while (place < _length && (_buffer[place] == ' ' || (_buffer[place] == '\t' && SplitsAtBlanks)))
            place++;

        return place;
    }

    private int? SkipLine(int place)
    {
        while (place < _length && _buffer[place] is not ((byte)'\n' or (byte)'\r'))
            place++;

        return _buffer.AsSpan(place.._length) switch
        {
            [] or [(byte)'\r'] => _isEnd ? _length : null,
            [(byte)'\r', (byte)'\n', ..] => place + 2,
            _ => place + 1,
        };
    }
}
