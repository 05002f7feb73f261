using System.Globalization;
using System.IO.Compression;
using System.Xml;
using System.Xml.Linq;

namespace Cluster.Formats;

/// <summary>Reads from a workbook's XML what ExcelDataReader does not tell: the size of its rows, and the cells without a value.</summary>
internal sealed class SheetParts : IDisposable
{
    /// <summary>The limit for each part of a workbook that is loaded whole, uncompressed.</summary>
    private const long MaxLoadedBytes = 256L << 20;

    private const int ChunkBytes = 1 << 16;
    private const int OverlapBytes = 16;

    /// <summary>What begins a row, a shared string, or one of the many items that may follow the rows, such as links.</summary>
    private static readonly byte[][] ItemStarts = [[.. "<row"u8], [.. "<si>"u8], [.. ":row"u8], [.. ":si>"u8], [.. "ref=\""u8]];

    private readonly ZipArchive _zip;
    private readonly string _path;

    /// <summary>The parts of the sheets that may have broken cells, by the sheets' names.</summary>
    private readonly Dictionary<string, ZipArchiveEntry> _suspects = [];

    /// <summary>Whether the writer asks a spreadsheet to calculate all formulas. XlsxWriter then saves 0 as each result.</summary>
    private readonly bool _isStale;

    /// <exception cref="TableException">The workbook would take too much memory.</exception>
    public SheetParts(Stream file, string path)
    {
        (_zip, _path) = (new ZipArchive(file, ZipArchiveMode.Read, leaveOpen: true), path);
        var parts = _zip.Entries.Where(part => part.Name.EndsWith(".xml", StringComparison.OrdinalIgnoreCase))
            .ToLookup(part => part.FullName.StartsWith("xl/worksheets/", StringComparison.OrdinalIgnoreCase));
        if (parts[false].Any(part => part.Length > MaxLoadedBytes))
            throw new TableException($"{path} has more than {MaxLoadedBytes >> 20} MiB of text or styles. Save the sheet as CSV.");
        if (Part("xl/sharedStrings.xml") is { } strings)
            Scan(strings);

        var workbook = Elements("xl/workbook.xml");
        var links = Elements("xl/_rels/workbook.xml.rels");
        _isStale = workbook.Exists(element => Attribute(element, "fullCalcOnLoad") is "1" or "true");
        var suspects = parts[true].Where(Scan).ToList();
        foreach (var sheet in workbook.Where(element => element.Name.LocalName == "sheet"))
        {
            var target = Attribute(links.Find(link => Attribute(link, "Id") == Attribute(sheet, "id")), "Target");
            if (suspects.Find(part => part.Name.Equals(Path.GetFileName(target), StringComparison.OrdinalIgnoreCase)) is { } suspect)
                _suspects[Attribute(sheet, "name") ?? ""] = suspect;
        }
    }

    public static TableException TooLong(string path) => new(
        $"The workbook {path} has a cell or a row of more than {CsvTokenizer.MaxRowLength >> 20} MiB. Shorten or remove it.");

    /// <summary>The error cells and the formulas without a result, in order. Rows and columns count from 0.</summary>
    public IEnumerable<(int Row, int Column, string Text)> BrokenCellsOf(string sheet)
    {
        if (!_suspects.TryGetValue(sheet, out var part))
            yield break;

        using var xml = XmlReader.Create(part.Open(), new XmlReaderSettings { CloseInput = true });
        var (row, column) = (-1, -1);
        while (xml.Read())
        {
            if (xml is { NodeType: XmlNodeType.Element, LocalName: "row" })
            {
                (row, column) = (xml.GetAttribute("r") is { } number ? int.Parse(number, CultureInfo.InvariantCulture) - 1 : row + 1, -1);
            }
            else if (xml is { NodeType: XmlNodeType.Element, LocalName: "c" })
            {
                var letters = xml.GetAttribute("r")?.TakeWhile(char.IsAsciiLetterUpper);
                column = letters?.Aggregate(0, (sum, letter) => sum * 26 + letter - 'A' + 1) - 1 ?? column + 1;
                if (ReadFault(xml) is { } text)
                    yield return (row, column, text);
            }
        }
    }

    public void Dispose() => _zip.Dispose();

    private static string? Attribute(XElement? element, string name) =>
        element?.Attributes().FirstOrDefault(attribute => attribute.Name.LocalName == name)?.Value;

    private ZipArchiveEntry? Part(string name) =>
        _zip.Entries.FirstOrDefault(part => part.FullName.Equals(name, StringComparison.OrdinalIgnoreCase));

    private List<XElement> Elements(string name)
    {
        if (Part(name) is not { } part)
            return [];
        var settings = new XmlReaderSettings { CloseInput = true, MaxCharactersInDocument = CsvTokenizer.MaxRowLength };
        using var xml = XmlReader.Create(part.Open(), settings);
        return [.. XDocument.Load(xml).Descendants()];
    }

    /// <summary>Reads to the end of a cell, and returns its text if it is broken.</summary>
    private string? ReadFault(XmlReader cell)
    {
        var (type, depth) = (cell.GetAttribute("t"), cell.Depth);
        var (element, value, hasFormula) = ("", "", false);
        for (var isOpen = !cell.IsEmptyElement; isOpen && cell.Read(); isOpen = cell.Depth > depth)
        {
            element = cell.NodeType == XmlNodeType.Element ? cell.LocalName : element;
            hasFormula |= element == "f";
            value = cell.NodeType == XmlNodeType.Text && element == "v" ? cell.Value : value;
        }

        // The result of a formula may be the empty string.
        var lacksResult = value.Length == 0 ? type is not ("str" or "inlineStr") : _isStale && value == "0";
        return hasFormula && lacksResult ? BrokenCells.Uncalculated : type == "e" ? value : null;
    }

    /// <summary>Refuses a row that is too long, before a parser loads it. Returns whether the part may have broken cells.</summary>
    private bool Scan(ZipArchiveEntry part)
    {
        using var xml = part.Open();
        var buffer = new byte[OverlapBytes + ChunkBytes];
        var (itemBytes, isSuspect) = (0, false);
        for (int read; (read = xml.ReadAtLeast(buffer.AsSpan(OverlapBytes), ChunkBytes, throwOnEndOfStream: false)) > 0;)
        {
            var length = OverlapBytes + read;
            itemBytes = Array.Exists(ItemStarts, start => buffer.AsSpan(0, length).IndexOf(start) >= 0) ? 0 : itemBytes + read;
            if (itemBytes >= CsvTokenizer.MaxRowLength)
                throw TooLong(_path);
            isSuspect = isSuspect || MayHaveBrokenCell(buffer.AsSpan(0, length));
            buffer.AsSpan(read, OverlapBytes).CopyTo(buffer);
        }
        return isSuspect;
    }

    private bool MayHaveBrokenCell(ReadOnlySpan<byte> xml)
    {
        if (xml.IndexOf("t=\"e\""u8) >= 0 || xml.IndexOf(":f>"u8) >= 0)
            return true;
        for (int end; (end = xml.IndexOf("</f>"u8)) >= 0;)
        {
            // A formula at the very end of a chunk is seen again with the next one.
            xml = xml[(end + "</f>".Length)..];
            var hasResult = xml.StartsWith("<v>"u8) && !xml.StartsWith("<v><"u8) && !(_isStale && xml.StartsWith("<v>0<"u8));
            if (!hasResult && xml.Length >= "<v>0<".Length)
                return true;
        }
        return false;
    }
}
