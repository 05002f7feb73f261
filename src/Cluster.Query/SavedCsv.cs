using System.IO.Compression;
using System.Text;
using System.Text.Unicode;
using Cluster.Formats;

namespace Cluster.Query;

/// <summary>A CSV file as a person or a spreadsheet saved it: perhaps in UTF-16, below a title, with empty rows, or with numbers in a local form.</summary>
internal sealed class SavedCsv
{
    /// <summary>As many as DuckDB guesses types from. A later value that does not fit is an error there, too.</summary>
    private const int SampleRows = 20_480;

    private readonly string _path;
    private readonly CsvDialect _dialect;
    private readonly CsvStart _start;
    private readonly SavedColumn[] _columns;

    private SavedCsv(string path, CsvDialect dialect, CsvStart start) =>
        (_path, _dialect, _start, _columns) = (path, dialect, start, [.. dialect.Names.Select(_ => new SavedColumn())]);

    /// <summary>Whether DuckDB would refuse or misread the file.</summary>
    public bool NeedsCopy { get; private set; }

    /// <summary>Looks at the first rows of a file.</summary>
    /// <exception cref="TableException">It is no table that this class can read.</exception>
    /// <exception cref="QueryException">Its encoding or its decimal sign cannot be told.</exception>
    public static SavedCsv Inspect(string path)
    {
        using var text = Open(path, 0, out var isWide);
        var sample = new byte[CsvDetection.SampleBytes];
        Array.Resize(ref sample, text.ReadAtLeast(sample, sample.Length, throwOnEndOfStream: false));

        // The sign only helps to find the header here. Each column has its own later.
        var hasDecimalCommas = sample.Contains((byte)';') && sample.Count((byte)',') > sample.Count((byte)'.');
        var (dialect, start) = CsvDetection.Detect(sample, new CsvSettings(DecimalComma: hasDecimalCommas), path);

        // Without a header, what looks like a title may be a row with few values.
        var file = new SavedCsv(path, dialect, dialect.HasHeader ? start : new CsvStart(0, 1));
        file.NeedsCopy = file.InspectRows(sample) | isWide;
        return file;
    }

    /// <summary>Writes the table in UTF-8, with a header, commas between fields and plain numbers.</summary>
    /// <exception cref="QueryException">A row does not fit, or the copy would have more than <paramref name="mostBytes"/>.</exception>
    public void CopyTo(string copy, long mostBytes)
    {
        using var text = Open(_path, _start.Offset, out _);
        using var writer = new StreamWriter(copy);
        writer.WriteLine(string.Join(',', _dialect.Names.Select((name, column) => Quoted(_dialect.HasHeader ? name : $"column{column}"))));
        for (var row = new CsvTokenizer(text, _dialect.Separator, _start.Line); row.Read(); writer.WriteLine())
        {
            if (!Fits(row))
            {
                throw Unfit(row, $"the row has {row.Count} fields, and the table {_columns.Length} columns. Correct the row, or take it away if it is a note.");
            }

            if (writer.BaseStream.Position > mostBytes)
            {
                throw new QueryException($"{_path} must be converted, and Cluster:Sql:SpillBytes leaves no room for that. Raise it, or give the file's form to read_csv.");
            }

            for (var column = 0; column < _columns.Length; column++)
            {
                var field = Field(row, column);
                writer.Write(column == 0 ? "" : ",");
                writer.Write(_columns[column].DecimalComma is null ? Quoted(Encoding.UTF8.GetString(field)) : _columns[column].ToPlain(field)
                    ?? throw Unfit(row, $"column {_dialect.Names[column]} holds numbers, and '{row.Text(column)}' is none. Correct it, or give the column's type to read_csv."));
            }
        }
    }

    private static string Quoted(string text) => text.Length == 0 ? "" : Database.Identifier(text);

    /// <summary>The text in UTF-8, without its byte-order mark and the next <paramref name="skipped"/> bytes.</summary>
    private static Stream Open(string path, long skipped, out bool isWide)
    {
        using var marked = new StreamReader(Bytes(), new UTF8Encoding(encoderShouldEmitUTF8Identifier: false), detectEncodingFromByteOrderMarks: true);
        marked.Peek();
        isWide = marked.CurrentEncoding is not UTF8Encoding;
        var text = Bytes();
        text.ReadExactly(new byte[marked.CurrentEncoding.Preamble.Length]);
        text = isWide ? Encoding.CreateTranscodingStream(text, marked.CurrentEncoding, Encoding.UTF8) : text;
        text.ReadExactly(new byte[skipped]);
        return text;

        Stream Bytes()
        {
            var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            return path.EndsWith(".gz", StringComparison.OrdinalIgnoreCase) ? new GZipStream(file, CompressionMode.Decompress) : file;
        }
    }

    /// <summary>Finds out what the columns hold. Returns whether DuckDB would misread the rows.</summary>
    private bool InspectRows(byte[] sample)
    {
        using var text = Open(_path, _start.Offset, out _);
        var row = new CsvTokenizer(text, _dialect.Separator, _start.Line);
        var header = sample.AsSpan(0, (int)_start.Offset);

        // DuckDB skips a title by itself, unless a spreadsheet has filled its row with separators.
        var hasTitle = _start.Line > 2 && header.Count(_dialect.Separator) >= _columns.Length;
        var isUntidy = hasTitle || (header.Length > 0 && header.Count([_dialect.Separator, (byte)' ']) >= _columns.Length - 1);
        var (isRagged, end) = (false, 0L);
        bool? endsWithReturn = header.Length > 0 ? header.EndsWith("\r\n"u8) : null;
        for (var rows = 0; rows < SampleRows && row.Read(); rows++)
        {
            // The reader passes over empty rows.
            isUntidy |= row.Start > end;
            end = row.End;
            if (_start.Offset + end < sample.Length)
            {
                var hasReturn = sample.AsSpan(0, (int)(_start.Offset + end)).EndsWith("\r\n"u8);
                isUntidy |= hasReturn != (endsWithReturn ??= hasReturn);
            }

            var fits = Fits(row);
            isRagged |= !fits;
            for (var column = 0; fits && column < _columns.Length; column++)
            {
                _columns[column].See(Field(row, column));
            }
        }

        DecideSigns();

        // DuckDB knows more dialects, such as those with comments. In a table of one column, an empty line is a missing value.
        return _columns.Any(column => column.IsMisread) || ((isUntidy || row.End > end) && !isRagged && _columns.Length > 1);
    }

    private void DecideSigns()
    {
        var ofFile = _columns.Select(column => column.Evidence).OfType<bool>().Distinct().ToList() is [var only] ? only : (bool?)null;
        if (Array.FindIndex(_columns, column => !column.Decide(ofFile)) is >= 0 and var unclear)
        {
            throw new QueryException($"{_path}: column {_dialect.Names[unclear]} has numbers like 1,234, and nothing tells whether the comma is a decimal sign. "
                + $"Say so: FROM read_csv({Database.Quoted(_path)}, decimal_separator = ','), or with thousands = ','.");
        }
    }

    private bool Fits(CsvTokenizer row) => row.Count == _columns.Length || (row.Count > _columns.Length && Enumerable.Range(_columns.Length, row.Count - _columns.Length).All(column => row[column].IsEmpty));

    private ReadOnlySpan<byte> Field(CsvTokenizer row, int column) => row[column] is var field && Utf8.IsValid(field)
        ? field
        : throw Unfit(row, $"the text is not UTF-8. Save the file as \"CSV UTF-8\", or give its encoding: FROM read_csv({Database.Quoted(_path)}, encoding = 'latin-1').");

    private QueryException Unfit(CsvTokenizer row, string reason) => new($"{_path}, line {row.Line}: {reason}");
}
