using Cluster.Sql.Protocol;

namespace Cluster.Query;

/// <summary>
/// Finds line starts in a text file: the positions after line breaks outside quotes. If the file has quotes, it scans every byte that it
/// passes, many times faster than DuckDB, and rejects ambiguous quoting.
/// </summary>
internal sealed class LineScanner(FileStream file, CsvLines? csv)
{
    private const int LookBackBytes = 256 << 10;

    private readonly char? _quote = csv is { HasQuotes: true } ? csv.Quote : null;
    private readonly byte[] _buffer = new byte[1 << 20];
    private int _index;
    private int _count;
    private byte _previous = (byte)'\n';
    private Place _place;
    private long _last;

    private enum Place
    {
        Plain,
        Quoted,

        /// <summary>After a quote that either closes a field or starts an escaped pair.</summary>
        AfterQuote,
    }

    private long Offset => file.Position - _count + _index;

    /// <summary>Whether a range that begins with a row also ends with one, and not within quotes.</summary>
    public static bool HasWholeRows(FileStream file, CsvLines csv, long start, long end)
    {
        file.Position = start;
        return new LineScanner(file, csv) { _last = start }.Next(end) == end;
    }

    /// <summary>
    /// Skips the title and header of a CSV file, so that <see cref="Next"/> never splits within them. Skipping an extra row is harmless,
    /// because that row goes to the first slice.
    /// </summary>
    public void PassPreamble()
    {
        Span<byte> first = stackalloc byte[1];
        var left = csv is null ? 0 : csv.Skip + 2;
        while (left > 0 && RandomAccess.Read(file.SafeFileHandle, first, _last) > 0)
        {
            left -= first[0] is (byte)'\r' or (byte)'\n' || first[0] == csv!.Comment ? 0 : 1;
            Next(_last + 1);
        }
    }

    /// <summary>
    /// Like <see cref="Next"/>, but trusts the quotes before the position, which the earlier slices check. A quote that follows a letter
    /// cannot open a field then, so reading can begin at the last such quote.
    /// </summary>
    public long JumpTo(long position)
    {
        if (_quote is { } quote && position - LookBackBytes - 1 is var from && from > _last)
        {
            var before = new byte[LookBackBytes];
            bool CanEndQuotedText(byte letter) => letter != '\n' && letter != quote && letter != csv!.Delimiter;
            for (var at = RandomAccess.Read(file.SafeFileHandle, before, from) - 1; at > 0; at--)
            {
                if (before[at] == quote && CanEndQuotedText(before[at - 1]))
                {
                    (file.Position, _index, _count, _place) = (from + at, 0, 0, Place.Quoted);
                    break;
                }
            }
        }

        return Next(position);
    }

    /// <summary>Returns the first line start at or after a position. Positions must not decrease.</summary>
    /// <exception cref="QueryException">The quoting is ambiguous.</exception>
    public long Next(long position)
    {
        // If a line is longer than a slice, both ends of the slice map to the same line start.
        if (position <= _last)
            return _last;

        if (_quote is null)
        {
            // Start one byte early, in case a line starts exactly at this position.
            (file.Position, _index, _count, _place) = (position - 1, 0, 0, Place.Plain);
        }

        var quote = (byte)(_quote ?? '\n');
        while (_index < _count || Fill())
        {
            var rest = _buffer.AsSpan(_index, _count - _index);
            switch (_place)
            {
                case Place.Plain:
                    var found = rest.IndexOfAny(quote, (byte)'\n');
                    if (found < 0)
                    {
                        Skip(rest.Length);
                        break;
                    }

                    var before = found == 0 ? _previous : rest[found - 1];
                    var isEnd = rest[found] == '\n';
                    Skip(found + 1);
                    if (isEnd && Offset >= position)
                        return _last = Offset;

                    _place = isEnd ? Place.Plain : before == '\n' || before == csv!.Delimiter ? Place.Quoted : throw Doubt();
                    break;
                case Place.Quoted:
                    var end = rest.IndexOf(quote);
                    Skip(end < 0 ? rest.Length : end + 1);
                    _place = end < 0 ? Place.Quoted : Place.AfterQuote;
                    break;
                default:
                    if (rest[0] == quote && csv!.Escape == quote)
                    {
                        Skip(1);
                        _place = Place.Quoted;
                    }
                    else
                    {
                        _place = rest[0] is (byte)'\n' or (byte)'\r' || rest[0] == csv!.Delimiter ? Place.Plain : throw Doubt();
                    }

                    break;
            }
        }

        return _last = file.Length;
    }

    private bool Fill()
    {
        (_index, _count) = (0, file.Read(_buffer));
        return _count > 0;
    }

    private void Skip(int bytes)
    {
        _previous = _buffer[_index + bytes - 1];
        _index += bytes;
    }

    private QueryException Doubt() => new($"{file.Name} has a quote within a text near byte {Offset:N0}, so that it cannot be divided.");
}
