using System.Globalization;
using Cluster.Silo.Files.Records;
using Parquet;
using Parquet.Schema;

namespace Cluster.Silo.Tables;

/// <summary>The values of a table's column in the row group that is being written, and their range in the file so far.</summary>
internal abstract class ColumnBuffer(TableColumn column, DataField described)
{
    private const int MaxDecimalPlaces = 28;

    public TableColumn Column => column;

    public DataField Field => described;

    /// <summary>Returns null for a type that records do not have. Files omit such a column.</summary>
    public static ColumnBuffer? For(TableColumn column)
    {
        return column.Type switch
        {
            "boolean" => Of<bool>(),
            "byte" => Of<sbyte>(),
            "short" => Of<short>(),
            "integer" => Of<int>(),
            "long" => Of<long>(),
            "float" => Of<float>(),
            "double" => Of<double>(),
            "date" => Of<DateOnly>(),
            "string" => Of<ReadOnlyMemory<char>>(new DataField(column.Name, typeof(string), isNullable: true)),
            "timestamp" or "timestamp_ntz" => Of<DateTime>(
                new DateTimeDataField(column.Name, DateTimeFormat.Timestamp, column.Type == "timestamp", DateTimeTimeUnit.Micros, true)),
            _ when TableTypes.AsDecimal(column.Type) is (var precision, <= MaxDecimalPlaces and var scale) =>
                Of<decimal>(new DecimalDataField(column.Name, precision, scale, isNullable: true)),
            _ => null,
        };

        ColumnBuffer Of<TStored>(DataField? field = null)
            where TStored : struct => new ColumnBuffer<TStored>(column, field ?? new DataField(column.Name, typeof(TStored), true));
    }

    /// <summary>Converts a stored value to one of <see cref="TableValues"/>.</summary>
    public static object? Widen(object? stored) => stored switch
    {
        sbyte or short or int => Convert.ToInt64(stored, CultureInfo.InvariantCulture),
        float number => (double)number,
        ReadOnlyMemory<char> text => text.ToString(),
        _ => stored,
    };

    /// <summary>Adds the values of a row group, or nulls if its file lacks the column. Returns the bytes that they take.</summary>
    public abstract Task<long> AddAsync(ParquetRowGroupReader group, DataField? source, CancellationToken cancellationToken);

    public abstract Task WriteAsync(ParquetRowGroupWriter group, CancellationToken cancellationToken);

    /// <summary>Returns the range of the values written, and resets it for the next file.</summary>
    public abstract ColumnRange TakeRange();
}

/// <inheritdoc cref="ColumnBuffer"/>
internal sealed class ColumnBuffer<TStored>(TableColumn column, DataField described) : ColumnBuffer(column, described)
    where TStored : struct
{
    private const int BytesPerValue = 16;
    private readonly List<TStored?> _values = [];
    private TStored? _least;
    private TStored? _greatest;
    private long _nulls;
    private bool _hasNaN;

    /// <summary>Adds a value, and returns about how many bytes it takes.</summary>
    public long Add(TStored? value)
    {
        _values.Add(value);
        if (value is not { } present)
        {
            _nulls++;
            return BytesPerValue;
        }

        _hasNaN |= present is double.NaN or float.NaN;
        _least = _least is { } least && Compare(least, present) <= 0 ? least : present;
        _greatest = _greatest is { } greatest && Compare(greatest, present) >= 0 ? greatest : present;
        return BytesPerValue + (present is ReadOnlyMemory<char> text ? text.Length * (long)sizeof(char) : 0);
    }

    public override async Task<long> AddAsync(ParquetRowGroupReader group, DataField? source, CancellationToken cancellationToken)
    {
        var rows = Enumerable.Range(0, (int)group.RowCount);
        if (source is null)
            return rows.Sum(_ => Add(null));

        // The library reads a time without a zone as local, and would shift it when writing.
        var values = new ParquetColumn<TStored, TStored?>(
            source, value => value is DateTime time ? (TStored)(object)DateTime.SpecifyKind(time, DateTimeKind.Utc) : value, () => null);
        await values.LoadAsync(group, cancellationToken);
        return rows.Sum(row => Add(values.Read(row)));
    }

    public override async Task WriteAsync(ParquetRowGroupWriter group, CancellationToken cancellationToken)
    {
        var values = _values.ToArray();
        _values.Clear();
        await group.WriteAsync<TStored>(Field, values, cancellationToken: cancellationToken);
        ParquetBounds.Correct(group, values);
    }

    public override ColumnRange TakeRange()
    {
        var range = _hasNaN ? new ColumnRange(null, null, _nulls) : new(Widen(_least), Widen(_greatest), _nulls);
        _least = _greatest = null;
        _nulls = 0;
        _hasNaN = false;
        return range;
    }

    private static int Compare(TStored left, TStored right) => left is ReadOnlyMemory<char> first && right is ReadOnlyMemory<char> second
        ? TableValues.CompareText(first.Span, second.Span)
        : Comparer<TStored>.Default.Compare(left, right);
}
