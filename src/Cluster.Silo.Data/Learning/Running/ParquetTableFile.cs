using System.Globalization;
using Cluster.Formats;
using Cluster.Learning.Training;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;
using Parquet;
using Parquet.Schema;

namespace Cluster.Learning.Running;

/// <summary>A Parquet file of a table. Each row group is a part. Strings and booleans are categories, and dates are numbers.</summary>
internal sealed record ParquetTableFile(InputFile File, string[] Names) : TableFile(File, Names)
{
    /// <summary>Reads the names of a file's columns.</summary>
    public static ParquetTableFile Open(InputFile file) =>
        Read(file, reader => new ParquetTableFile(file, [.. reader.Schema.Fields.Select(field => field.Name)]));

    public override (TableFile, IEnumerable<RowRange>) Cut(long bytes, List<string> warnings, CancellationToken cancellationToken) =>
        (this, RowGroups());

    private List<RowRange> RowGroups() => Read(File, reader =>
    {
        var (ranges, first) = (new List<RowRange>(), 1L);
        foreach (var (number, group) in reader.RowGroups.Index().Where(group => group.Item.RowCount > 0))
        {
            ranges.Add(new RowRange(number, first, checked((int)group.RowCount)));
            first += group.RowCount;
        }
        return ranges;
    });

    public override (ColumnProfile, ColumnSurvey)[] Profile(TablePart part, CsvSettings settings) => ReadColumns(part, (group, field, _) =>
    {
        if (Numbers(group, field, settings) is { } numbers)
        {
            var present = Array.FindAll(numbers, number => !double.IsNaN(number));
            var kind = IsDate(field) ? ValueKind.Date
                : !IsInteger(field) ? ValueKind.Number
                : Array.Exists(present, number => Math.Abs(number) >= 1L << 53) ? ValueKind.Id
                : ValueKind.Integer;
            return Describe(kind, present.Length, Few(Texts(group, field, numbers).OfType<string>().Distinct()));
        }

        // Lists, records and similar types are treated as all-distinct strings, so the user is asked to drop the column.
        return Texts(group, field, settings) is { } texts
            ? Describe(
                ValueKind.Text, texts.Count(text => text is not null), Few(texts.OfType<string>().Distinct()),
                texts.Sum(text => (long)ColumnProfile.SpacesOf(text.AsSpan(), ' ')))
            : Describe(ValueKind.Text, part.Range.Rows, null);

        (ColumnProfile, ColumnSurvey) Describe(ValueKind kind, int count, HashSet<string>? values, long spaces = 0)
        {
            var (missing, example) = (part.Range.Rows - count, new Example(part.Range.Line, values?.FirstOrDefault() ?? "text"));
            return (new ColumnProfile(missing, values, spaces), ColumnSurvey.OfTyped(kind, count, missing, example));
        }
    });

    public override double[][] Load(TablePart part, CsvSettings settings, SourceColumn[] columns) =>
        ReadColumns(part, (group, field, index) =>
        {
            if (!columns[index].IsLoaded)
                return [];
            var numbers = Numbers(group, field, settings);
            // A file in which the column is empty may give it any type.
            if (columns[index].Kind == SourceColumnKind.Number)
                return numbers ?? [.. Enumerable.Repeat(double.NaN, part.Range.Rows)];
            var texts = numbers is null ? Texts(group, field, settings)! : Texts(group, field, numbers);
            var places = Accents.PlacesOf(columns[index]);
            return texts.Select(text => text is null ? double.NaN : places[text]).ToArray();
        });

    public override string[] LoadTexts(TablePart part, CsvSettings settings, int column)
    {
        var texts = ReadColumns(part, (group, field, index) => index != column ? null
            : Numbers(group, field, settings) is { } numbers ? [.. Texts(group, field, numbers)]
            : Texts(group, field, settings))[column];
        return texts is null ? base.LoadTexts(part, settings, column) : Array.ConvertAll(texts, text => text ?? "");
    }

    public override SurveyedFile Surveyed(CsvSettings settings) => new(File.Path, 0, false);

    public override string PlaceOf(RowRange range, long row) => $"row {range.Line + row} of {File.Path}";

    private static HashSet<string>? Few(IEnumerable<string> distinct) =>
        distinct.Take(ColumnProfile.MaxCategories + 1).ToHashSet() is { Count: <= ColumnProfile.MaxCategories } few ? few : null;

    private static bool IsDate(Field field) => field is DataField { IsArray: false } column
        && (column.ClrType == typeof(DateOnly) || column.ClrType == typeof(DateTime));

    private static bool IsInteger(Field field) =>
        field is DecimalDataField { Scale: 0 } || Type.GetTypeCode(((DataField)field).ClrType) is >= TypeCode.SByte and <= TypeCode.UInt64;

    // The numbers of a column as categories. Dates and long integers are read again, since a double does not keep all their digits.
    private static IEnumerable<string?> Texts(ParquetRowGroupReader group, Field field, double[] numbers)
    {
        var column = (DataField)field;
        if (IsDate(field))
        {
            return Values(group, column, (DateTime? time) => time)
                .Select(time => time is { } clock ? new DateText(clock, null, clock.TimeOfDay != TimeSpan.Zero).ToString() : null);
        }

        return IsInteger(field) && Array.Exists(numbers, number => Math.Abs(number) >= 1e15)
            ? Values(group, column, (decimal? exact) => exact)
                .Select((exact, row) => double.IsNaN(numbers[row]) ? null : exact?.ToString(CultureInfo.InvariantCulture))
            : numbers.Select(number => double.IsNaN(number) ? null : Scores.Text(number));
    }

    // Null for a column of another type.
    private static double[]? Numbers(ParquetRowGroupReader group, Field field, CsvSettings settings)
    {
        if (IsDate(field))
            return Values(group, (DataField)field, (DateTime? time) => time is null ? double.NaN : FeatureText.Days(time.Value));

        if (field is not DataField { IsArray: false } column || column is TimeDataField || !ParquetColumns.IsNumber(column.ClrType))
            return null;
        var missing = Array.ConvertAll(
            settings.Missing ?? [], text => double.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : double.NaN);
        return Values(group, column, (double? value) => value is { } number && Array.IndexOf(missing, number) < 0 ? number : double.NaN);
    }

    // Null for a column whose values have no text.
    private static string?[]? Texts(ParquetRowGroupReader group, Field field, CsvSettings settings)
    {
        if (field is not DataField { IsArray: false } column)
            return null;
        if (column.ClrType == typeof(ReadOnlyMemory<char>))
            return Values(group, column, (string? text) => text is "" || settings.Missing?.Contains(text) == true ? null : text);
        if (column.ClrType == typeof(bool))
            return Values(group, column, (bool? truth) => truth switch { true => "true", false => "false", null => null });
        return null;
    }

    private static TResult[] Values<T, TResult>(ParquetRowGroupReader group, DataField field, Func<T, TResult> convert)
    {
        var column = ParquetColumns.Create<T>(field, mayLack: true);
        column.Load(group, CancellationToken.None);
        var values = new TResult[group.RowCount];
        for (var row = 0; row < values.Length; row++)
            values[row] = convert(column.Read(row));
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
