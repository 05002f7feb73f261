using Cluster.Formats;
using Cluster.Silo.Files.Records;

namespace Cluster.Learning.Running;

/// <summary>A range of rows that fits in a silo's memory.</summary>
/// <param name="Part">Their position in the table.</param>
/// <param name="Text">Their lines, if the file can only be read from its beginning. The driver reads such a file for all silos.</param>
internal sealed record TableSlice(TablePart Part, byte[]? Text = null)
{
    private const int MaxRows = 1 << 14;

    /// <summary>The slices of a table in order. Enumerating them reads files.</summary>
    public static IEnumerable<TableSlice> Of(TableSource source, int bytes) => source.Parts.SelectMany(
        part => source.Media is null && source.Files[part.File] is CsvTableFile { IsOnePart: true } csv
            ? Cut(csv, part, bytes)
            : [new TableSlice(part)]);

    /// <summary>The table with these rows as its only part. They are numbered from 0.</summary>
    public TableSource Narrow(TableSource source) => source with
    {
        Parts = [Part with { FirstRow = 0 }],
        Files = Text is null ? source.Files
            : [.. source.Files.Select((file, place) => place == Part.File ? (CsvTableFile)file with { Lines = Text } : file)],
    };

    /// <summary>Reads some columns of the narrowed table as they are written, and gives them names.</summary>
    public Cells[] Read(TableSource source, NamedColumn[] columns)
    {
        if (source.Media is { } folder)
        {
            return Array.ConvertAll(columns, column => Cells.Of(
                column.Name, folder.FilesOf(Part.Range).Select(file => column.Index == 0 ? folder.NameOf(file) : folder.LabelOf(file))));
        }

        var file = source.Files[Part.File];
        var own = columns.Where(column => file.Has(column.Index))
            .Select(column => column with { Index = file.Places[column.Index] }).ToArray();
        var read = new Queue<Cells>(own.Length == 0 ? [] : file is CsvTableFile csv ? ReadCsv(csv, own) : ReadParquet(file, own));
        return Array.ConvertAll(columns, column => file.Has(column.Index)
            ? read.Dequeue()
            : Cells.Of(column.Name, Enumerable.Repeat(source.ConstantOf(file, column.Index), Part.Range.Rows)));
    }

    private static IEnumerable<TableSlice> Cut(CsvTableFile file, TablePart part, int bytes)
    {
        using var text = file.OpenRows(part.Range.Position);
        var reader = file.Dialect.Rows(text, part.Range.Line, file.File.Path);
        for (int first = 0, rows; first < part.Range.Rows; first += rows)
        {
            var (lines, firstLine) = (new MemoryStream(), reader.NextLine);
            for (rows = 0; first + rows < part.Range.Rows && rows < MaxRows && lines.Length < bytes; rows++)
            {
                var line = reader.NextLine;
                ReadRow(reader, file);
                // Skipped lines still count in messages.
                for (; line < reader.Line; line++)
                    lines.Write("\r\n"u8);
                lines.Write(reader.Row);
            }
            yield return new TableSlice(new TablePart(part.File, new RowRange(0, firstLine, rows), part.FirstRow + first), lines.ToArray());
        }
    }

    private static void ReadRow(CsvTokenizer reader, TableFile file)
    {
        if (!reader.Read())
            throw new TableException($"{file.File.Path} has changed since the table was read. Read it again.");
    }

    private Cells[] ReadCsv(CsvTableFile file, NamedColumn[] columns)
    {
        using var text = file.OpenRows(Part.Range.Position);
        var reader = file.Dialect.Rows(text, Part.Range.Line, file.File.Path);
        var values = Array.ConvertAll(columns, _ => new string?[Part.Range.Rows]);
        for (var row = 0; row < Part.Range.Rows; row++)
        {
            ReadRow(reader, file);
            for (var i = 0; i < columns.Length; i++)
            {
                var place = columns[i].Index;
                if (place < reader.Count && !reader[place].IsEmpty)
                    values[i][row] = reader.Text(place);
            }
        }
        return [.. columns.Zip(values, (column, texts) => Cells.Of(column.Name, texts))];
    }

    private Cells[] ReadParquet(TableFile file, NamedColumn[] columns)
    {
        using var stream = ParquetFiles.Open(file.File);
        var reader = ParquetFiles.ReaderOf(file.File, stream, CancellationToken.None);
        using var group = reader.OpenRowGroupReader((int)Part.Range.Position);
        return Array.ConvertAll(columns, column =>
        {
            try
            {
                return ParquetFiles.Guard(file.File, column.Name, () => Cells.Read(group, reader.Schema.Fields[column.Index], column.Name));
            }
            catch (ParquetTypeException e)
            {
                throw new TableException(
                    $"Column '{column.Name}' of {file.File.Path} cannot be copied: it {e.Message} "
                    + "Leave it out (--keep, --drop), or cast it to VARCHAR in a query.",
                    e);
            }
        });
    }
}

/// <summary>A column's index in a table, and its name in an output or a model.</summary>
internal sealed record NamedColumn(int Index, string Name);
