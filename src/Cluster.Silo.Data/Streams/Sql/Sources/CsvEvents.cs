using System.Globalization;
using Cluster.Data.Pipelines;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Sql.Sources;

/// <summary>Converts rows of CSV files to events. Numbers, dates and missing values follow the rules for all files.</summary>
internal static class CsvEvents
{
    /// <summary>A .NET decimal would round a longer number.</summary>
    private const int DecimalDigits = 28;

    public static CsvShape<SqlEvent> ShapeOf(SqlSource source)
    {
        var record = FieldType.Of(source.Columns, source.Whole);
        var columns = record.Children;
        var readers = columns.Select((column, index) => ReaderOf(column, index, source.IsInferred)).ToArray();
        var ofFolders = Array.ConvertAll(columns, column => ReaderOf(column, 0, isInferred: false));

        // As in a query, a row of only separators counts only with explicit columns, and a folder's value overrides the file's.
        var keepsEmptyRows = !source.IsInferred || columns.Length == 1;
        return new(
            "the stream's columns",
            Array.ConvertAll(columns, column => new BoundMember(column.Name, TypeOf(column.Kind))),
            Array.ConvertAll(columns, _ => (IsText: false, keepsEmptyRows)),
            _ => row => RecordCheck.Write(row, (to, values) =>
            {
                if (record.IsWhole && UnknownColumn(values) is { } unknown)
                {
                    // The parser isolates the line, and puts in its number.
                    throw new InputException($"Line 1 does not fit. {record.Unknown(unknown)}");
                }

                for (var i = 0; i < columns.Length; i++)
                    to.WriteString(columns[i].Utf8Name, values.Folder(i) is { } folder ? OfFolder(i, folder) : readers[i](values));
            }));

        string? OfFolder(int column, string folder)
        {
            try
            {
                return ofFolders[column](CsvRow.Of(folder));
            }
            catch (CsvValueException e)
            {
                throw new CsvValueException(column, e.Message);
            }
        }
    }

    /// <summary>The function throws <see cref="CsvValueException"/> for a value that does not fit.</summary>
    public static Func<CsvRow, string?> ReaderOf(FieldType column, int index, bool isInferred)
    {
        var read = CsvColumns.ReaderOf(TypeOf(column.Kind), index);
        return row => (column.Kind is FieldKind.Exact or FieldKind.Floating ? Number(row) : Invariant(row)) is { } text
            ? column.Convert(text) ?? throw new CsvValueException(index, column.Misfit(text))
            : null;

        // Leading zeros would have made an inferred column VARCHAR, so such a value is left to be refused.
        string? Number(CsvRow row)
        {
            var text = row.Field(index).Text.Trim().ToString();
            var isPlain = FieldType.IsNumber(text)
                && (!text.Contains('.', StringComparison.Ordinal) || text.AsSpan().ContainsAny('e', 'E'));
            var hasLeadingZero = isInferred && text is ['0', >= '0' and <= '9', ..];
            var staysAsWritten = isPlain || text.Count(char.IsAsciiDigit) > DecimalDigits || hasLeadingZero;
            return staysAsWritten ? text : Invariant(row);
        }

        string? Invariant(CsvRow row)
        {
            try
            {
                return read(row) switch
                {
                    null => null,
                    "" when column.Kind != FieldKind.Text => null,
                    IFormattable time and (DateTime or DateOnly or TimeOnly) => time.ToString("O", CultureInfo.InvariantCulture),
                    var value => Convert.ToString(value, CultureInfo.InvariantCulture),
                };
            }
            catch (CsvValueException e)
            {
                throw new CsvValueException(index, e.Message
                    .Replace("DecimalComma in CsvOptions", "decimal_separator in follow", StringComparison.Ordinal)
                    .Replace("DayFirst in CsvOptions", "day_first in follow", StringComparison.Ordinal));
            }
        }
    }

    /// <summary>The header of a field that has a value, but no column.</summary>
    private static string? UnknownColumn(CsvRow row)
    {
        var (layout, count) = (row.Layout, row.Reader.Current.ColCount);
        for (var i = 0; i < Math.Min(count, layout.Titles.Length); i++)
        {
            if (Array.IndexOf(layout.Columns, i) < 0 && !new CsvField(row.Reader.Current[i].Span).Text.IsEmpty)
                return row.Options.HasHeader ? layout.Titles[i] : $"column{i}";
        }

        return null;
    }

    private static Type TypeOf(FieldKind kind) => kind switch
    {
        FieldKind.Boolean => typeof(bool?),
        FieldKind.Exact => typeof(decimal?),
        FieldKind.Floating => typeof(double?),
        FieldKind.Date => typeof(DateOnly?),
        FieldKind.Timestamp => typeof(DateTime?),
        FieldKind.Time => typeof(TimeOnly?),
        FieldKind.Uuid => typeof(Guid?),
        _ => typeof(string),
    };
}
