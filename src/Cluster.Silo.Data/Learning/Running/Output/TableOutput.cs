using System.Buffers;
using System.Globalization;
using Cluster.Data;
using Cluster.Formats;
using Cluster.Shared;
using Cluster.Silo.Stores.Results;
using Parquet;
using Parquet.Schema;

namespace Cluster.Learning.Running;

/// <summary>The formats in which a table is written.</summary>
internal enum TableFormat
{
    Csv,
    Tsv,
    Parquet,
}

/// <summary>Some rows of an output, encoded by the silo that made them.</summary>
/// <param name="Names">The names of the columns.</param>
/// <param name="Rows">How many rows there are.</param>
/// <param name="Bytes">Lines without a header, or a Parquet file of one row group.</param>
/// <param name="Formulas">How many of the cells a spreadsheet may run as formulas.</param>
internal sealed record OutputPiece(string[] Names, int Rows, byte[] Bytes, int Formulas = 0);

/// <summary>Joins pieces into one file. Its methods block.</summary>
internal sealed class TableOutput(TableFormat format, ResultFile file, bool escapeFormulas = false)
{
    private const int RowsPerGroup = 122_880;
    private const long BytesPerGroup = 16 << 20;

    private static readonly SearchValues<char> NumberSigns = SearchValues.Create("0123456789.,% $€£");

    private Cells[]? _group;
    private long _groupBytes;
    private ParquetWriter? _parquet;

    public string[] Names { get; private set; } = [];

    public long Rows { get; private set; }

    /// <summary>How many of the cells a spreadsheet may run as formulas.</summary>
    public long Formulas { get; private set; }

    /// <exception cref="TableException">The file extension is not supported.</exception>
    public static TableFormat FormatOf(string path) => Path.GetExtension(path).ToLowerInvariant() switch
    {
        ".csv" => TableFormat.Csv,
        ".tsv" => TableFormat.Tsv,
        ".parquet" => TableFormat.Parquet,
        _ => throw new TableException($"The name of the output {path} must end in .csv, .tsv or .parquet."),
    };

    public static OutputPiece Encode(TableFormat format, Cells[] columns, bool escapeFormulas = false)
    {
        var (bytes, rows, formulas) = (new MemoryStream(), columns[0].Count, 0);
        if (format == TableFormat.Parquet)
        {
            var parquet = OpenParquet(columns, bytes, CompressionMethod.None);
            WriteGroup(parquet, columns);
            parquet.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
        else
        {
            formulas = WriteLines(columns, format == TableFormat.Csv ? ',' : '\t', escapeFormulas, bytes);
        }
        return new OutputPiece([.. columns.Select(column => column.Field.Name)], rows, bytes.ToArray(), formulas);
    }

    public void Append(OutputPiece piece)
    {
        if (Rows > 0 && !Names.SequenceEqual(piece.Names))
            throw new TableException("The rows have different numbers of outputs, which one table cannot hold.");
        Names = piece.Names;
        if (format == TableFormat.Parquet)
        {
            AppendGroup(piece);
        }
        else
        {
            if (Rows == 0)
                AppendLines(Encode(format, [.. Names.Select(name => Cells.Of(name, [name]))], escapeFormulas));
            AppendLines(piece);
        }
        Rows += piece.Rows;
    }

    /// <summary>Writes the rest, and replaces the file at the path.</summary>
    public void Commit()
    {
        if (_groupBytes > 0)
            FlushGroup();
        _parquet?.DisposeAsync().AsTask().GetAwaiter().GetResult();
        file.Complete();
        file.Commit();
    }

    // Returns how many cells a spreadsheet may run as formulas.
    private static int WriteLines(Cells[] columns, char separator, bool escapeFormulas, Stream bytes)
    {
        using var text = new StreamWriter(bytes, bufferSize: 1 << 14);
        // A spreadsheet may be set to another separator. It would begin a new cell there, which could be a formula.
        var special = SearchValues.Create(separator == ',' || escapeFormulas ? ",;\t\"\n\r" : "\t\"\n\r");
        var formulas = 0;
        for (var row = 0; row < columns[0].Count; row++)
        {
            for (var column = 0; column < columns.Length; column++)
            {
                var cell = columns[column].Text(row);
                if (cell is not null && columns[column] is Cells<ReadOnlyMemory<char>> && !IsNegativeNumber(cell))
                {
                    cell = escapeFormulas ? SpreadsheetText.Escape(cell) : cell;
                    formulas += SpreadsheetText.IsFormula(cell) ? 1 : 0;
                }
                var isQuoted = cell is "" or [' ', ..] or [.., ' '] || cell.AsSpan().ContainsAny(special);
                text.Write(isQuoted ? DoubleQuotes.Around(cell!) : cell);
                text.Write(column < columns.Length - 1 ? separator : '\n');
            }
        }
        return formulas;
    }

    // The numbers of a text file are copied as strings.
    private static bool IsNegativeNumber(string cell) =>
        cell is ['-', ..] && (!cell.AsSpan(1).ContainsAnyExcept(NumberSigns) || double.TryParse(cell, CultureInfo.InvariantCulture, out _));

    private static ParquetWriter OpenParquet(Cells[] columns, Stream bytes, CompressionMethod compression) => ParquetWriter.CreateAsync(
        new ParquetSchema(columns.Select(column => column.Field)), bytes, new ParquetOptions { CompressionMethod = compression })
        .GetAwaiter().GetResult();

    private static void WriteGroup(ParquetWriter parquet, Cells[] columns)
    {
        using var group = parquet.CreateRowGroup();
        foreach (var column in columns)
            column.MoveTo(group);
    }

    private void AppendLines(OutputPiece piece)
    {
        file.Writer.Write(piece.Bytes);
        Formulas += piece.Formulas;
    }

    private void AppendGroup(OutputPiece piece)
    {
        var options = new ParquetOptions { UseDateOnlyTypeForDates = true };
        var reader = ParquetReader.CreateAsync(new MemoryStream(piece.Bytes), options).GetAwaiter().GetResult();
        using var group = reader.OpenRowGroupReader(0);
        Cells[] columns = [.. reader.Schema.Fields.Select(column => Cells.Read(group, column, column.Name))];
        foreach (var (all, more) in _group?.Zip(columns) ?? [])
        {
            all.Add(all.TypeName == more.TypeName ? more : throw new TableException(
                $"Column '{all.Field.Name}' has the type {all.TypeName} in one file and {more.TypeName} in another. "
                + "Write the output as CSV, or leave the column out (--keep, --drop)."));
        }
        _group ??= columns;
        _groupBytes += piece.Bytes.Length;
        if (_group[0].Count >= RowsPerGroup || _groupBytes >= BytesPerGroup)
            FlushGroup();
    }

    private void FlushGroup()
    {
        WriteGroup(_parquet ??= OpenParquet(_group!, new SinkStream(file.Writer.Write), CompressionMethod.Snappy), _group!);
        _groupBytes = 0;
    }
}
