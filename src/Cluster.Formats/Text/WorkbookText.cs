using System.Globalization;
using System.IO.Compression;
using System.Text;
using System.Xml;
using ExcelDataReader;
using ExcelDataReader.Exceptions;

namespace Cluster.Formats;

/// <summary>
/// A sheet of an Excel workbook, as CSV in UTF-8: commas, decimal points, ISO dates and quoted text.
/// Error cells are empty. Rows are converted as they are read; only the workbook's shared strings are held in memory.
/// </summary>
internal sealed class WorkbookText : RowText
{
    /// <summary>The limit for each part of a workbook that is loaded whole, uncompressed.</summary>
    private const long MaxLoadedBytes = 256L << 20;

    /// <summary>One formatted cell in the far corner makes a sheet of billions of empty cells.</summary>
    private const long MaxCells = 200_000_000;

    private readonly IExcelDataReader _reader;
    private readonly string _path;
    private readonly (int First, int Last) _columns;
    private readonly StringBuilder _row = new();

    // ExcelDataReader asks for Windows-1252, which .NET does not have by default.
    static WorkbookText() => Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);

    private WorkbookText(Stream file, string path, string? name)
    {
        _path = path;
        var warnings = new List<string>();
        if (HasStaleFormulas(file))
            warnings.Add($"{path} has formulas that no spreadsheet has calculated; they are missing or 0. Open and save it in one.");

        _reader = ExcelReaderFactory.CreateOpenXmlReader(file);
        var sheets = new List<(int Number, string Name, bool IsVisible)>();
        for (var number = 0; number < _reader.ResultsCount; number++, _reader.NextResult())
        {
            if (IsTooLarge || FilledColumns(any: true).Last >= 0)
                sheets.Add((number, _reader.Name, _reader.VisibleState is null or "visible"));
        }

        if (sheets.Count == 0)
            throw new TableException($"{path} has no sheet with data. If it has, save it as an ordinary workbook.");
        var sheet = name is null
            ? sheets.FirstOrDefault(sheet => sheet.IsVisible, sheets[0])
            : sheets.Find(sheet => sheet.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        var others = string.Join(", ", sheets.Where(other => other != sheet).Select(other => $"'{other.Name}'"));
        if (sheet.Name is null)
            throw new TableException($"{path} has no sheet '{name}' with data. Choose among {others}.");
        if (name is null && sheets.Count > 1)
            warnings.Add($"Only the sheet '{sheet.Name}' of {path} is read, not {others}.");

        Rewind(sheet.Number);
        if (IsTooLarge)
        {
            throw new TableException($"The sheet '{sheet.Name}' of {path} spans more than {MaxCells:N0} cells. "
                + "Delete the empty rows and columns around the table, or save it as CSV.");
        }

        _columns = FilledColumns(any: false);
        Rewind(sheet.Number);
        Warnings = warnings;
    }

    /// <summary>Warnings about the workbook, such as sheets that are not read.</summary>
    public IReadOnlyList<string> Warnings { get; }

    private bool IsTooLarge => (long)_reader.RowCount * _reader.FieldCount > MaxCells;

    /// <summary>Whether a file's name is that of a workbook.</summary>
    public static bool IsWorkbook(string path) =>
        path.EndsWith(".xlsx", StringComparison.OrdinalIgnoreCase) || path.EndsWith(".xlsm", StringComparison.OrdinalIgnoreCase);

    /// <summary>Opens a workbook.</summary>
    /// <param name="file">A seekable stream, which the result owns.</param>
    /// <param name="path">Its name, for messages.</param>
    /// <param name="sheet">The name of the sheet; null for the first visible one with data.</param>
    /// <exception cref="TableException">The file is damaged, encrypted, empty or too large, or has no such sheet.</exception>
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
            _reader.Dispose();
        base.Dispose(disposing);
    }

    // The library does not wrap the exceptions that a malformed part causes.
    private static bool IsDamage(Exception e) => e is ExcelReaderException or InvalidDataException or XmlException or FormatException
        or OverflowException or ArgumentException or IndexOutOfRangeException or NullReferenceException;

    private static TableException Damaged(string path, Exception e) =>
        new($"{path} cannot be read as an Excel workbook: {e.Message} Save it again as .xlsx without a password, or as CSV.", e);

    private static bool HasElement(ZipArchiveEntry part, Func<XmlReader, bool> isWanted)
    {
        using var xml = XmlReader.Create(part.Open(), new XmlReaderSettings { CloseInput = true });
        while (xml.Read())
        {
            if (xml.NodeType == XmlNodeType.Element && isWanted(xml))
                return true;
        }
        return false;
    }

    // Libraries such as openpyxl write formulas without results, and ask the spreadsheet to calculate them on loading.
    private bool HasStaleFormulas(Stream file)
    {
        using var zip = new ZipArchive(file, ZipArchiveMode.Read, leaveOpen: true);
        var parts = zip.Entries.Where(part => part.Name.EndsWith(".xml", StringComparison.OrdinalIgnoreCase))
            .ToLookup(part => part.FullName.StartsWith("xl/worksheets/", StringComparison.OrdinalIgnoreCase));
        if (parts[false].Any(part => part.Length > MaxLoadedBytes))
            throw new TableException($"{_path} has more than {MaxLoadedBytes >> 20} MiB of text or styles. Save the sheet as CSV.");

        return zip.GetEntry("xl/workbook.xml") is { } workbook
            && HasElement(workbook, xml => xml.GetAttribute("fullCalcOnLoad") is "1" or "true")
            && parts[true].Any(sheet => HasElement(sheet, xml => xml.LocalName == "f"));
    }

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
            if (!_reader.Read())
                return null;
        }
        catch (Exception e) when (IsDamage(e))
        {
            throw Damaged(_path, e);
        }

        _row.Clear();
        for (var column = _columns.First; column <= _columns.Last; column++)
            _row.Append(Cell(column)).Append(column < _columns.Last ? ',' : '\n');
        return _row.ToString();
    }

    private string Cell(int column) => _reader.GetValue(column) switch
    {
        null or "" => "",
        bool truth => truth ? "true" : "false",

        // Postal codes are often numbers with the format 00000.
        double number when double.IsInteger(number) && Math.Abs(number) < 1e18 => ((long)number).ToString(
            _reader.GetNumberFormatString(column) is { } format && !format.AsSpan().ContainsAnyExcept('0') ? format : null,
            CultureInfo.InvariantCulture),
        double number => number.ToString(CultureInfo.InvariantCulture),

        // A time of day is stored as a time on the day before Excel's calendar begins.
        DateTime { Year: < 1900 } time => time.ToString("HH:mm:ss.FFF", CultureInfo.InvariantCulture),
        DateTime time => new DateText(time, null, time.TimeOfDay != TimeSpan.Zero).ToString(),
        TimeSpan span => TimeSpan.FromMilliseconds(Math.Round(span.TotalMilliseconds)).ToString(),
        var text => $"\"{Convert.ToString(text, CultureInfo.InvariantCulture)!.Replace("\"", "\"\"")}\"",
    };
}
