using System.Text;
using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>Consecutive rows of a file.</summary>
/// <param name="Text">The text that begins with them.</param>
/// <param name="Path">The file, for errors.</param>
/// <param name="Dialect">How it is written.</param>
/// <param name="Settings">What the user says of it.</param>
/// <param name="FirstRow">The number of the first row in the table, from 0.</param>
/// <param name="FirstLine">The number of its line in the file, from 1.</param>
/// <param name="Rows">How many rows there are.</param>
internal sealed record CsvBlock(Stream Text, string Path, CsvDialect Dialect, CsvSettings Settings, long FirstRow, long FirstLine, int Rows)
{
    private const int LongestCategory = 256;

    /// <summary>Finds out what the columns hold.</summary>
    public TableProfile Profile()
    {
        var columns = Dialect.Names.Select(_ => new Counts()).ToArray();
        var reader = Open();
        for (long row = FirstRow; row < FirstRow + Rows; row++)
        {
            Next(reader);
            for (var column = 0; column < columns.Length; column++)
            {
                if (column >= reader.Count || Settings.IsMissing(reader[column]))
                {
                    columns[column].Missing++;
                    continue;
                }

                var field = reader[column];
                if (NumberText.TryParse(field, Dialect.DecimalComma, out _))
                {
                    columns[column].Numbers++;
                }
                else
                {
                    columns[column].Texts++;
                    columns[column].FirstText ??= new FieldPlace(row, Path, reader.Line, Encoding.UTF8.GetString(field));
                }
                columns[column].Add(field);
            }
        }
        return new TableProfile([.. columns.Select(column => column.ToProfile())]);
    }

    /// <summary>Loads the columns: numbers as they are, of a category its place in the sorted list, and for a missing value no number.</summary>
    public double[][] Load(SourceColumn[] columns)
    {
        var values = columns.Select(column => column.Kind is SourceColumnKind.Number or SourceColumnKind.Category ? new double[Rows] : []).ToArray();
        var categories = columns.Select(column => column.Categories.Index().ToDictionary(pair => pair.Item, pair => pair.Index).GetAlternateLookup<ReadOnlySpan<char>>()).ToArray();
        Span<char> text = stackalloc char[LongestCategory];
        var reader = Open();
        for (var row = 0; row < Rows; row++)
        {
            Next(reader);
            for (var column = 0; column < columns.Length; column++)
            {
                if (values[column].Length == 0) continue;
                var field = column < reader.Count ? reader[column] : default;
                values[column][row] = Settings.IsMissing(field) ? double.NaN
                    : columns[column].Kind == SourceColumnKind.Number ? NumberText.TryParse(field, Dialect.DecimalComma, out var number) ? number : throw Changed()
                    : categories[column].TryGetValue(Decode(field, text), out var place) ? place : throw Changed();
            }
        }
        return values;
    }

    private static ReadOnlySpan<char> Decode(ReadOnlySpan<byte> field, Span<char> text) =>
        field.Length <= text.Length ? text[..Encoding.UTF8.GetChars(field, text)] : Encoding.UTF8.GetString(field);

    private CsvTokenizer Open() => new(Text, Dialect.Separator, FirstLine);

    private void Next(CsvTokenizer reader)
    {
        if (!reader.Read()) throw Changed();
        var width = Dialect.Names.Length;
        var isTooLong = false;
        for (var column = width; column < reader.Count; column++) isTooLong |= !reader[column].IsEmpty;
        if (isTooLong || (reader.Count == 1 && width > 2))
        {
            throw new TableException(
                $"Line {reader.Line} of {Path} has {reader.Count} {(reader.Count == 1 ? "field" : "fields")}; the table has {width} columns. "
                + (isTooLong ? "Put fields with a separator in them into quotes." : "Take away what is no row of the table, such as a note below it."));
        }
    }

    private TableException Changed() => new($"{Path} is not what it was when the table was read. Read it again.");

    private sealed class Counts
    {
        private HashSet<string>? _values = [];

        public long Missing { get; set; }

        public long Numbers { get; set; }

        public long Texts { get; set; }

        public FieldPlace? FirstText { get; set; }

        public void Add(ReadOnlySpan<byte> field)
        {
            if (_values is not null) AddText(field);
        }

        private void AddText(ReadOnlySpan<byte> field)
        {
            Span<char> text = stackalloc char[LongestCategory];
            _values!.GetAlternateLookup<ReadOnlySpan<char>>().Add(Decode(field, text));
            if (_values.Count > ColumnProfile.MostCategories) _values = null;
        }

        public ColumnProfile ToProfile() => new(Missing, Numbers, Texts, FirstText, _values);
    }
}
