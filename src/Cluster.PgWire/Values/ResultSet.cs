using System.Numerics;
using System.Text.Json;
using Apache.Arrow;
using Apache.Arrow.Ipc;
using Apache.Arrow.Scalars;
using Apache.Arrow.Types;

namespace Cluster.PgWire;

/// <summary>A result whose rows are decoded as they are sent. <c>Content</c> has them in memory or in a file.</summary>
internal sealed record ResultSet(IReadOnlyList<PgColumn> Columns, IEnumerable<object?[]> Rows, Stream? Content = null)
{
    private const int DaysFrom1970To2000 = 10_957;

    /// <summary>The multiplicative inverse of 125 modulo 2^64.</summary>
    private const long InverseOf125 = 0x1CAC083126E978D5;

    /// <summary>The memory that it holds. A file counts for a sixteenth, which covers a batch and bounds the use of the disk.</summary>
    public long Bytes { get; } = Content is FileStream ? Content.Length / 16 : Content?.Length ?? 0;

    public static ResultSet Read(Stream arrow)
    {
        using var reader = new ArrowStreamReader(arrow, leaveOpen: true);
        var types = JsonSerializer.Deserialize<string[]>(reader.Schema.Metadata["cluster:types"])!;
        var columns = reader.Schema.FieldsList.Select((field, i) => PgColumn.OfResult(field.Name, types.Length > 0 ? types[i] : "VARCHAR"));
        return new ResultSet([.. columns], ReadRows(arrow), arrow);
    }

    /// <summary>Gives the rows the columns that a translation has promised.</summary>
    public ResultSet As(IReadOnlyList<PgColumn> columns)
    {
        if (!columns.Select(column => column.Type.DuckName).SequenceEqual(Columns.Select(column => column.Type.DuckName)))
            throw new PgException(SqlState.TypeMismatch, "A table or file has other types than when the query began. Run it again.");

        var trimmed = Rows.Select(row => row.Select((value, i) => columns[i].IsPadded ? Trim(value) : value).ToArray());
        return this with { Columns = columns, Rows = columns.Any(column => column.IsPadded) ? trimmed : Rows };

        static object? Trim(object? value) => value is List<object?> items ? items.ConvertAll(Trim) : (value as PgNumber)?.Trimmed();
    }

    private static IEnumerable<object?[]> ReadRows(Stream arrow)
    {
        arrow.Position = 0;
        using var reader = new ArrowStreamReader(arrow, leaveOpen: true);
        while (reader.ReadNextRecordBatch() is { } next)
        {
            using var batch = next;
            for (var row = 0; row < batch.Length; row++)
            {
                var cells = new object?[batch.ColumnCount];
                for (var i = 0; i < cells.Length; i++)
                    cells[i] = Cell(batch.Column(i), row);

                yield return cells;
            }
        }
    }

    private static object? Cell(IArrowArray column, int row) => column.IsNull(row) ? null : column switch
    {
        StringArray array => array.GetString(row),
        Int64Array array => array.Values[row],
        DoubleArray array => array.Values[row],
        Int32Array array => (long)array.Values[row],
        Int16Array array => (long)array.Values[row],
        Int8Array array => (long)array.Values[row],
        UInt8Array array => (long)array.Values[row],
        UInt16Array array => (long)array.Values[row],
        UInt32Array array => (long)array.Values[row],
        UInt64Array array => new PgNumber(array.Values[row], 0),
        FloatArray array => array.Values[row],
        BooleanArray array => array.GetValue(row),
        Decimal128Array array => new PgNumber(new BigInteger(array.GetBytes(row)), array.Scale),
        BinaryArray array => array.GetBytes(row).ToArray(),
        Date32Array array => Date(array.Values[row]),
        Time64Array array => new PgTime(array.Values[row]),
        TimestampArray array => Timestamp(array.Values[row], (TimestampType)array.Data.DataType),
        MonthDayNanosecondIntervalArray array => Interval(array.Values[row]),
        DictionaryArray array => Cell(array.Dictionary, (int)(long)Cell(array.Indices, row)!),
        _ => Nested(column, row),
    };

    private static object Nested(IArrowArray column, int row) => column switch
    {
        MapArray map => new PgObject(Items(map.Keys, map.ValueOffsets[row], map.GetValueLength(row))
            .Select((key, i) => (TextFormat.Of(key!), Cell(map.Values, map.ValueOffsets[row] + i)))),
        ListArray list => Items(list.Values, list.ValueOffsets[row], list.GetValueLength(row)),
        FixedSizeListArray { Data.DataType: FixedSizeListType type } list => Items(list.Values, row * type.ListSize, type.ListSize),
        StructArray { Data.DataType: StructType type } fields => new PgObject(
            type.Fields.Select((field, i) => (field.Name is { Length: > 0 } name ? name : $"f{i + 1}", Cell(fields.Fields[i], row)))),
        _ => throw new PgException(SqlState.NotSupported, $"The type {column.Data.DataType.Name} is not supported. Cast it to VARCHAR."),
    };

    private static List<object?> Items(IArrowArray values, int start, int count) =>
        [.. Enumerable.Range(start, count).Select(i => Cell(values, i))];

    /// <summary>
    /// DuckDB's nanoseconds wrap around beyond 292 years. Dividing by 125 with its inverse, and then by 8, is exact for 36,000 years.
    /// </summary>
    private static PgInterval Interval(MonthDayNanosecondInterval value) =>
        new(unchecked(value.Nanoseconds * InverseOf125) >> 3, value.Days, value.Months);

    private static PgDate Date(int days) => new(days switch
    {
        int.MaxValue => int.MaxValue,
        -int.MaxValue => int.MinValue,
        > int.MinValue + DaysFrom1970To2000 => days - DaysFrom1970To2000,
        _ => throw OutOfRange(),
    });

    private static PgTimestamp Timestamp(long value, TimestampType type)
    {
        if (value is long.MaxValue or -long.MaxValue)
            return new(value > 0 ? long.MaxValue : long.MinValue, type.IsTimeZoneAware);

        var microseconds = type.Unit switch
        {
            TimeUnit.Second => (Int128)value * 1_000_000,
            TimeUnit.Millisecond => (Int128)value * 1000,
            TimeUnit.Microsecond => value,
            _ when value % 1000 == 0 => value / 1000,
            _ => throw new PgException(
                SqlState.OutOfRange, "A timestamp has nanoseconds, which PostgreSQL's types cannot hold. Cast it to TIMESTAMP or VARCHAR."),
        };
        microseconds -= DaysFrom1970To2000 * TimeSpan.MicrosecondsPerDay;
        return Int128.Abs(microseconds) < long.MaxValue ? new((long)microseconds, type.IsTimeZoneAware) : throw OutOfRange();
    }

    private static PgException OutOfRange() => new(SqlState.OutOfRange, "A date is outside PostgreSQL's range. Cast it to VARCHAR.");
}
