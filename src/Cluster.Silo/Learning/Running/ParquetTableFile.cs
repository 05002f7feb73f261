using System.Globalization;
using Cluster.Formats;
using Cluster.Learning.Training;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;
using Parquet;
using Parquet.Schema;

namespace Cluster.Learning.Running;

/// <summary>A Parquet file of a table. Each row group is a part. Texts, truth values and dates are categories, as they are in a CSV file.</summary>
internal sealed record ParquetTableFile(InputFile File, string[] Names) : TableFile(File, Names)
{
    /// <summary>Reads the names of a file's columns.</summary>
    public static ParquetTableFile Open(InputFile file) => Read(file, reader => new ParquetTableFile(file, [.. reader.Schema.Fields.Select(field => field.Name)]));

    public override IEnumerable<RowRange> Cut(long bytes, CancellationToken cancellationToken) => Read(File, reader =>
    {
        var (ranges, first) = (new List<RowRange>(), 1L);
        foreach (var (number, group) in reader.RowGroups.Index().Where(group => group.Item.RowCount > 0))
        {
            ranges.Add(new RowRange(number, first, checked((int)group.RowCount)));
            first += group.RowCount;
        }
        return ranges;
    });

    public override TableProfile Profile(TablePart part, CsvSettings settings) => new(ReadColumns(part, (group, field, _) =>
    {
        var rows = part.Range.Rows;
        if (Numbers(group, field, settings) is { } numbers)
        {
            var present = Array.FindAll(numbers, number => !double.IsNaN(number));
            return new ColumnProfile(rows - present.Length, present.Length, 0, null, Few(present.Distinct().Select(Scores.Text)));
        }

        // Lists, records and the like count as texts that are all different: the user is asked to drop the column.
        if (Texts(group, field, settings) is not { } texts) return new ColumnProfile(0, 0, rows, null, null);
        var missing = texts.Count(text => text is null);
        return new ColumnProfile(missing, 0, rows - missing, null, Few(texts.OfType<string>().Distinct()));
    }));

    public override double[][] Load(TablePart part, CsvSettings settings, SourceColumn[] columns) => ReadColumns(part, (group, field, index) =>
    {
        if (columns[index].Kind is not (SourceColumnKind.Number or SourceColumnKind.Category)) return [];
        var numbers = Numbers(group, field, settings);
        if (numbers is not null && columns[index].Kind == SourceColumnKind.Number) return numbers;
        var texts = numbers is null ? Texts(group, field, settings)! : Array.ConvertAll(numbers, number => double.IsNaN(number) ? null : Scores.Text(number));
        var places = columns[index].Categories.Index().ToDictionary(category => category.Item, category => category.Index);
        return Array.ConvertAll(texts, text => text is null ? double.NaN : places[text]);
    });

    public override string PlaceOf(RowRange range, long row) => $"row {range.Line + row} of {File.Path}";

    private static HashSet<string>? Few(IEnumerable<string> distinct) =>
        distinct.Take(ColumnProfile.MostCategories + 1).ToHashSet() is { Count: <= ColumnProfile.MostCategories } few ? few : null;

    // Null for a column of another type.
    private static double[]? Numbers(ParquetRowGroupReader group, Field field, CsvSettings settings)
    {
        if (field is not DataField { IsArray: false } column || column is TimeDataField || !ParquetColumns.IsNumber(column.ClrType)) return null;
        var missing = Array.ConvertAll(settings.Missing ?? [], text => double.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : double.NaN);
        return Values(group, column, (double? value) => value is { } number && Array.IndexOf(missing, number) < 0 ? number : double.NaN);
    }

    // Null for a column whose values have no text.
    private static string?[]? Texts(ParquetRowGroupReader group, Field field, CsvSettings settings) => field is not DataField { IsArray: false } column ? null
        : column.ClrType == typeof(ReadOnlyMemory<char>) ? Values(group, column, (string? text) => text is "" || settings.Missing?.Contains(text) == true ? null : text)
        : column.ClrType == typeof(bool) ? Values(group, column, (bool? truth) => truth is null ? null : truth.Value ? "true" : "false")
        : column.ClrType == typeof(DateOnly) ? Values(group, column, (DateOnly? day) => day?.ToString("o", CultureInfo.InvariantCulture))
        : null;

    private static TResult[] Values<T, TResult>(ParquetRowGroupReader group, DataField field, Func<T, TResult> convert)
    {
        var column = ParquetColumns.Create<T>(field, mayLack: true);
        column.Load(group, CancellationToken.None);
        var values = new TResult[group.RowCount];
        for (var row = 0; row < values.Length; row++) values[row] = convert(column.Read(row));
        return values;
    }

    private static T Read<T>(InputFile file, Func<ParquetReader, T> read)
    {
        using var stream = ParquetFiles.Open(file);
        return read(ParquetFiles.ReaderOf(file, stream, CancellationToken.None));
    }

    private T[] ReadColumns<T>(TablePart part, Func<ParquetRowGroupReader, Field, int, T> read) => Read(File, reader =>
    {
        using var group = reader.OpenRowGroupReader((int)part.Range.Position);
        return reader.Schema.Fields.Select((field, index) =>
        {
            try
            {
                return ParquetFiles.Guard(File, field.Name, () => read(group, field, index));
            }
            catch (ParquetTypeException e)
            {
                throw new TableException($"Column '{field.Name}' of {File.Path} {e.Message}", e);
            }
        }).ToArray();
    });
}
