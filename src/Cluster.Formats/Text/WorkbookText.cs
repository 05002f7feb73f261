using System.Globalization;
using System.Text;
using System.Xml;
using ExcelDataReader;
using ExcelDataReader.Exceptions;

namespace Cluster.Formats;

/// <summary>
/// A sheet of an Excel workbook, as CSV in UTF-8: commas, decimal points, ISO dates and quoted text.
/// See also <see cref="BrokenCells"/>. Rows are converted as they are read; only the shared strings are held in memory.
/// </summary>
internal sealed class WorkbookText : RowText
{
    /// <summary>One formatted cell in the far corner makes a sheet of billions of empty cells.</summary>
    private const long MaxCells = 200_000_000;

    private readonly IExcelDataReader _reader;
    private readonly string _path;
    private readonly (int First, int Last) _columns;
    private readonly StringBuilder _row = new();
    private readonly SheetParts _parts;
    private readonly IEnumerator<(int Row, int Column, string Text)> _broken;

    /// <summary>The last row of each range that is merged downwards, by its first cell.</summary>
    private readonly Dictionary<(int Row, int Column), int> _merges = [];

    /// <summary>For each column, the text that a merged cell gives to the rows below it.</summary>
    private readonly (string Text, int LastRow)[] _merged;
    private bool _hasBroken;
    private int _number = -1;

    // ExcelDataReader asks for Windows-1252, which .NET does not have by default.
    static WorkbookText() => Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);

    private WorkbookText(Stream file, string path, string? name)
    {
        _path = path;
        _parts = new SheetParts(file, path);
        _reader = ExcelReaderFactory.CreateOpenXmlReader(file);
        var sheets = new List<(int Number, string Name, bool IsVisible)>();
        for (var number = 0; number < _reader.ResultsCount; number++, _reader.NextResult())
        {
            if (IsTooLarge || FilledColumns(any: true).Last >= 0)
                sheets.Add((number, _reader.Name, _reader.VisibleState is null or "visible"));
        }

        if (sheets.Count == 0)
            throw new TableException($"The workbook {path} has no sheet with data. If it has, save it as an ordinary workbook.");
        var chosen = name is not null ? sheets.FindAll(sheet => sheet.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
            : sheets.Exists(sheet => sheet.IsVisible) ? sheets.FindAll(sheet => sheet.IsVisible)
            : sheets;
        if (chosen is not [var sheet])
        {
            var fault = name is null ? "several sheets with data" : $"no sheet '{name}' with data";
            var choices = string.Join(", ", sheets.Select(other => $"'{other.Name}'"));
            throw new TableException($"The workbook {path} has {fault}. Choose among {choices}.") { Option = ReadOption.Sheet };
        }

        Rewind(sheet.Number);
        if (IsTooLarge)
        {
            throw new TableException($"The sheet '{sheet.Name}' of {path} spans more than {MaxCells:N0} cells. "
                + "Delete the empty rows and columns around the table, or save it as CSV.");
        }

        _columns = FilledColumns(any: false);
        Rewind(sheet.Number);
        _merged = new (string, int)[_reader.FieldCount];
        foreach (var range in _reader.MergeCells?.Where(range => range.ToRow > range.FromRow) ?? [])
            _merges[(range.FromRow, range.FromColumn)] = range.ToRow;
        _broken = _parts.BrokenCellsOf(sheet.Name).GetEnumerator();
        _hasBroken = _broken.MoveNext();
    }

    private bool IsTooLarge => (long)_reader.RowCount * _reader.FieldCount > MaxCells;

    /// <summary>Whether a file's name is that of a workbook.</summary>
    public static bool IsWorkbook(string path) =>
        path.EndsWith(".xlsx", StringComparison.OrdinalIgnoreCase) || path.EndsWith(".xlsm", StringComparison.OrdinalIgnoreCase);

    /// <summary>Opens a workbook.</summary>
    /// <param name="file">A seekable stream, which the result owns.</param>
    /// <param name="path">Its name, for messages.</param>
    /// <param name="sheet">The name of the sheet; null for the only visible one with data.</param>
    /// <exception cref="TableException">The file is damaged, encrypted, empty or too large, or the sheet is unclear.</exception>
    public static WorkbookText Open(Stream file, string path, string? sheet = null)
    {
        WorkbookText? text = null;
        try
        {
            return text = new WorkbookText(file, path, sheet);
        }
        catch (Exception e) when (IsDamage(e))
        {
            throw Damaged(path, e);
        }
        finally
        {
            if (text is null)
                file.Dispose();
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _broken.Dispose();
            _parts.Dispose();
            _reader.Dispose();
        }
        base.Dispose(disposing);
    }

    // The library does not wrap the exceptions that a malformed part causes.
    private static bool IsDamage(Exception e) => e is ExcelReaderException or InvalidDataException or XmlException or FormatException
        or OverflowException or ArgumentException or IndexOutOfRangeException or NullReferenceException;

    private static TableException Damaged(string path, Exception e) =>
        new($"{path} cannot be read as an Excel workbook: {e.Message} Save it again as .xlsx without a password, or as CSV.", e);

    private void Rewind(int sheet)
    {
        _reader.Reset();
        for (var number = 0; number < sheet; number++)
            _reader.NextResult();
    }

    // A table need not start in column A, and the sheet's range includes cells that have only a style.
    private (int First, int Last) FilledColumns(bool any)
    {
        var (first, last) = (int.MaxValue, -1);
        bool IsKnown() => any ? last >= 0 : first == 0 && last == _reader.FieldCount - 1;
        while (!IsKnown() && _reader.Read())
        {
            for (var column = 0; column < _reader.FieldCount; column++)
            {
                if (_reader.GetValue(column) is not (null or ""))
                    (first, last) = (Math.Min(first, column), Math.Max(last, column));
            }
        }
        return (first, last);
    }

    protected override string? NextRow()
    {
        try
        {
            return _reader.Read() ? Row() : null;
        }
        catch (Exception e) when (IsDamage(e))
        {
            throw Damaged(_path, e);
        }
    }

    private string Row()
    {
        _number++;
        _row.Clear();
        for (var column = _columns.First; column <= _columns.Last; column++)
        {
            _row.Append(Merged(column, Broken(column) ?? Cell(column))).Append(column < _columns.Last ? ',' : '\n');
            if (_row.Length > CsvTokenizer.MaxRowLength)
                throw SheetParts.TooLong(_path);
        }
        return _row.ToString();
    }

    private string? Broken(int column)
    {
        while (_hasBroken && (_broken.Current.Row, _broken.Current.Column).CompareTo((_number, column)) < 0)
            _hasBroken = _broken.MoveNext();
        return _hasBroken && (_broken.Current.Row, _broken.Current.Column) == (_number, column) ? _broken.Current.Text : null;
    }

    // A label belongs to each of its rows. So does a number in the first column, such as a year; any other may be an amount.
    private string Merged(int column, string text)
    {
        if (_merges.Count == 0)
            return text;
        if (!_merges.TryGetValue((_number, column), out var lastRow))
            return _merged[column] is (not null and var above, var last) && _number <= last ? above : text;

        var mayBeAmount = column > _columns.First && _reader.GetValue(column) is double;
        _merged[column] = (mayBeAmount ? BrokenCells.Merged : text, lastRow);
        return text;
    }

    private static string Hours(TimeSpan span) => string.Create(
        CultureInfo.InvariantCulture,
        $"{(span < TimeSpan.Zero ? "-" : "")}{Math.Abs((long)span.TotalHours):00}:{new DateTime(span.Duration().Ticks):mm:ss.FFF}");

    private string Cell(int column) => _reader.GetValue(column) switch
    {
        null => "",
        string blank when string.IsNullOrWhiteSpace(blank) => "",
        bool truth => truth ? "true" : "false",

        // Postal codes are often numbers with the format 00000.
        double number when double.IsInteger(number) && Math.Abs(number) < 1e18 => ((long)number).ToString(
            _reader.GetNumberFormatString(column, CultureInfo.InvariantCulture) is { } format && !format.ContainsAnyExcept('0')
                ? format
                : null,
            CultureInfo.InvariantCulture),
        double number => number.ToString(CultureInfo.InvariantCulture),

        // A time of day is stored as a time on the day before Excel's calendar begins.
        DateTime { Year: < 1900 } time => time.ToString("HH:mm:ss.FFF", CultureInfo.InvariantCulture),
        DateTime time => new DateText(time, null, time.TimeOfDay != TimeSpan.Zero).ToString(),
        TimeSpan span => Hours(TimeSpan.FromMilliseconds(Math.Round(span.TotalMilliseconds))),
        var text => $"\"{Convert.ToString(text, CultureInfo.InvariantCulture)!.Trim(' ', '\u00A0').Replace("\"", "\"\"")}\"",
    };
}
