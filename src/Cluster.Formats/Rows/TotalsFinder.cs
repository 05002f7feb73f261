namespace Cluster.Formats;

/// <summary>
/// Checks labeled rows against the rows above them, for a reader that does not sum. It reads the file only when asked, and at most once.
/// Each split of a file can have its own finder, and all agree.
/// </summary>
/// <param name="openRows">Opens the text at the first row of data.</param>
/// <param name="dialect">The file's dialect.</param>
/// <param name="firstLine">The line of that row.</param>
/// <param name="path">The file, for errors.</param>
internal sealed class TotalsFinder(Func<Stream> openRows, CsvDialect dialect, long firstLine, string path) : IDisposable
{
    private readonly RunningTotals _totals = new();
    private Stream? _text;
    private CsvTokenizer? _rows;

    /// <summary>Whether the row that begins in a line is a row of totals. The lines must ascend.</summary>
    public bool IsTotals(long line)
    {
        _rows ??= dialect.Rows(_text = openRows(), firstLine, path, isLenient: true);
        while (_rows.NextLine <= line && _rows.Read())
        {
            if (_totals.IsTotals(_rows) && _rows.Line == line)
                return true;
        }
        return false;
    }

    public void Dispose() => _text?.Dispose();
}
