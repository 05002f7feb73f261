using System.Text;
using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>Consecutive rows of a file. An edge that ends early has no values in its last columns.</summary>
/// <param name="Text">A stream positioned at the first row.</param>
/// <param name="Path">The file, for errors.</param>
/// <param name="Dialect">The file's CSV dialect.</param>
/// <param name="Settings">The user's CSV settings.</param>
/// <param name="File">The file's index in the table.</param>
/// <param name="FirstLine">The number of the first row's line in the file, from 1.</param>
/// <param name="Rows">How many rows there are.</param>
internal sealed record CsvBlock(Stream Text, string Path, CsvDialect Dialect, CsvSettings Settings, int File, long FirstLine, int Rows)
{
    /// <summary>Whether the text is a workbook's, in which quotes mark text cells.</summary>
    public bool IsWorkbook { get; init; }

    /// <summary>Collects the statistics from which column types are inferred.</summary>
    public (ColumnProfile Profile, ColumnSurvey Survey)[] Profile()
    {
        var columns = Array.ConvertAll(Dialect.Names, _ => new ColumnCounter(Settings));
        var reader = Open();
        for (var row = 0; row < Rows; row++)
        {
            if (!reader.Read())
                throw Changed();
            for (var column = 0; column < columns.Length; column++)
                columns[column].See(column < reader.Count ? reader[column] : default, reader.Line, IsWorkbook && reader.IsQuoted(column));
        }
        return Array.ConvertAll(columns, column => (column.Profile, column.Survey));
    }

    /// <summary>Loads the columns, which are given in the order of the file.</summary>
    public double[][] Load(SourceColumn[] columns)
    {
        var values = Array.ConvertAll(columns, column => column.IsLoaded ? new double[Rows] : []);
        var loaders = Array.ConvertAll(columns, column => new ColumnLoader(column, File, Settings));
        var reader = Open();
        for (var row = 0; row < Rows; row++)
        {
            if (!reader.Read())
                throw Changed();
            for (var column = 0; column < columns.Length; column++)
            {
                if (values[column].Length == 0)
                    continue;
                if (!loaders[column].TryRead(column < reader.Count ? reader[column] : default, out values[column][row]))
                    throw Changed();
            }
        }
        return values;
    }

    /// <summary>Loads the fields of a column as they are written.</summary>
    public string[] LoadTexts(int column)
    {
        var (texts, reader) = (new string[Rows], Open());
        for (var row = 0; row < Rows; row++)
            texts[row] = !reader.Read() ? throw Changed() : column < reader.Count ? Encoding.UTF8.GetString(reader[column]) : "";
        return texts;
    }

    private CsvTokenizer Open() => Dialect.Rows(Text, FirstLine, Path);

    private TableException Changed() => new($"{Path} has changed since the table was read. Read it again.");
}
