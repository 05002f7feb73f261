using System.IO.Compression;

namespace Cluster;

/// <summary>Writes small Excel workbooks.</summary>
internal static class Workbooks
{
    private const string Main = "xmlns=\"http://schemas.openxmlformats.org/spreadsheetml/2006/main\"";
    private const string Links = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";

    /// <summary>A sheet is given as the XML of its cells, with bars between the rows.</summary>
    public static MemoryStream Workbook(string[] sheets, string settings = "", string merged = "")
    {
        var file = new MemoryStream();
        using (var zip = new ZipArchive(file, ZipArchiveMode.Create, leaveOpen: true))
        {
            var names = sheets.Select((_, i) => $"<sheet name=\"s{i}\" sheetId=\"{i + 1}\" r:id=\"r{i}\"/>");
            var links = sheets.Select((_, i) => $"<Relationship Id=\"r{i}\" Type=\"{Links}/worksheet\" Target=\"worksheets/s{i}.xml\"/>");
            Add("xl/workbook.xml", $"<workbook {Main} xmlns:r=\"{Links}\"><sheets>{string.Concat(names)}</sheets>{settings}</workbook>");
            Add(
                "xl/_rels/workbook.xml.rels",
                $"<Relationships xmlns=\"http://schemas.openxmlformats.org/package/2006/relationships\">{string.Concat(links)}"
                + $"<Relationship Id=\"s\" Type=\"{Links}/styles\" Target=\"styles.xml\"/></Relationships>");
            Add("xl/styles.xml", $"<styleSheet {Main}><cellXfs><xf numFmtId=\"0\"/><xf numFmtId=\"46\"/></cellXfs></styleSheet>");
            foreach (var (i, sheet) in sheets.Index())
            {
                var rows = sheet.Replace("|", "</row><row>");
                Add($"xl/worksheets/s{i}.xml", $"<worksheet {Main}><sheetData><row>{rows}</row></sheetData>{merged}</worksheet>");
            }

            void Add(string name, string xml)
            {
                using var part = new StreamWriter(zip.CreateEntry(name).Open());
                part.Write(xml);
            }
        }

        file.Position = 0;
        return file;
    }
}
