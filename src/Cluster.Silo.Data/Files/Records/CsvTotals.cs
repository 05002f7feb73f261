using Cluster.Formats;
using nietras.SeparatedValues;

namespace Cluster.Silo.Files.Records;

/// <summary>Finds the rows of totals of a file that may grow, and whose rows may be parsed more than once.</summary>
/// <param name="openText">Opens the file's text at its start.</param>
/// <param name="path">The file, for errors.</param>
internal sealed class CsvTotals(Func<Stream> openText, string path) : IDisposable
{
    private readonly HashSet<long> _found = [];
    private TotalsFinder? _finder;
    private long _asked;
    private bool _hasEnded;

    /// <inheritdoc cref="TotalsRow.HasLabel"/>
    public static bool HasLabel(SepReader.Row row)
    {
        for (int column = 0, values = 0; column < row.ColCount && values < TotalsRow.LabelFields; column++)
        {
            var field = row[column].Span;
            if (field is [>= '0' and <= '9', .., <= '9'] or [>= '0' and <= '9'])
            {
                values++;
                continue;
            }

            field = field is ['"' or ' ', ..] ? field.Trim(" \"") : field;
            if (TotalsRow.IsLabel(field))
                return true;

            values += field.IsEmpty ? 0 : 1;
        }

        return false;
    }

    /// <summary>Whether the labeled row in a line repeats the sums of rows above it. New lines must be asked for in order.</summary>
    public bool Contains(long line, CsvLayout layout)
    {
        if (line <= _asked || _found.Contains(line))
            return _found.Contains(line);

        // A finder that has seen the end of the file misses what was added since.
        if (_hasEnded)
            Dispose();

        _finder ??= new(() => Open(layout.Start.Offset), layout.Dialect, layout.Start.Line, path);
        _asked = line;
        return _finder.IsTotals(line) && _found.Add(line);
    }

    /// <summary>Closes the file. The next question reads it again from its start.</summary>
    public void Dispose()
    {
        _finder?.Dispose();
        (_finder, _asked, _hasEnded) = (null, 0, false);
    }

    private Watched Open(long offset)
    {
        var text = new Watched(openText(), this);
        text.ReadAtLeast(new byte[offset], (int)offset, throwOnEndOfStream: false);
        return text;
    }

    private sealed class Watched(Stream text, CsvTotals totals) : ReadStream
    {
        public override int Read(Span<byte> buffer)
        {
            var read = text.Read(buffer);
            totals._hasEnded |= read == 0;
            return read;
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                text.Dispose();

            base.Dispose(disposing);
        }
    }
}
