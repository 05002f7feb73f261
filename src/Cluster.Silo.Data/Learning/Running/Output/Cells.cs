using System.Globalization;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Files.Records;
using Parquet;
using Parquet.Schema;

namespace Cluster.Learning.Running;

/// <summary>A column's values for some rows, in the file's own type.</summary>
/// <param name="described">The name and type, as Parquet describes them.</param>
internal abstract class Cells(DataField described)
{
    private const int DecimalDigits = 28;

    public DataField Field => described;

    public abstract int Count { get; }

    /// <summary>The type of the values, for comparisons and messages.</summary>
    public string TypeName => described switch
    {
        DecimalDataField number => $"decimal({number.Precision}, {number.Scale})",
        DateTimeDataField time => $"timestamp({time.Unit}{(time.IsAdjustedToUTC ? ", UTC" : "")})",
        TimeDataField time => $"time({time.Precision})",
        _ => this is Cells<ReadOnlyMemory<char>> ? "string" : this is Cells<ReadOnlyMemory<byte>> ? "bytes" : described.ClrType.Name,
    };

    public static Cells Of(string name, IEnumerable<string?> texts) =>
        new Cells<ReadOnlyMemory<char>>(new DataField(name, typeof(string), isNullable: true), [.. texts.Select(text => text?.AsMemory())]);

    public static Cells Of(string name, IEnumerable<double> numbers) =>
        new Cells<double>(new DataField(name, typeof(double), isNullable: true), [.. numbers.Select(number => (double?)number)]);

    /// <summary>Reads a column of a row group, and gives it a name.</summary>
    /// <exception cref="ParquetTypeException">Its values cannot be copied exactly.</exception>
    public static Cells Read(ParquetRowGroupReader group, Field stored, string name)
    {
        if (stored is not DataField { IsArray: false } column || column.ClrType.Namespace != nameof(System))
            throw new ParquetTypeException("holds lists, records or intervals.");
        var cells = (Cells)Activator.CreateInstance(typeof(Cells<>).MakeGenericType(column.ClrType), Copy(column, name), null)!;
        cells.Load(group, column);

        // The library silently rounds long decimals and nanosecond timestamps.
        if (cells is Cells<decimal> decimals && column is DecimalDataField { Precision: > DecimalDigits, Scale: var scale })
        {
            var limit = NumberConversion.To<double, decimal>(Math.Pow(10, DecimalDigits - scale));
            if (decimals.Values.Exists(value => Math.Abs(value ?? 0) >= limit))
                throw new ParquetTypeException($"holds decimals of more than {DecimalDigits} digits.");
        }
        if (column is DateTimeDataField { Unit: DateTimeTimeUnit.Nanos })
        {
            var integers = new ParquetSchema(new DataField(column.Name, typeof(long), column.IsNullable)).Fields[0];
            if (((Cells<long>)Read(group, integers, name)).Values.Exists(value => (value ?? 0) % TimeSpan.NanosecondsPerTick != 0))
                throw new ParquetTypeException("holds times that are finer than 100 nanoseconds.");
        }
        return cells;
    }

    /// <summary>Formats a value for CSV; null if it is missing.</summary>
    public abstract string? Text(int row);

    public abstract Cells Take(int[] rows);

    /// <summary>Appends the values of a column of the same type.</summary>
    public abstract void Add(Cells other);

    /// <summary>Writes the values and clears them. <see cref="Field"/> must be in the file's schema.</summary>
    public abstract void MoveTo(ParquetRowGroupWriter group);

    protected abstract void Load(ParquetRowGroupReader group, DataField stored);

    private static DataField Copy(DataField column, string name) => column switch
    {
        DecimalDataField number => new DecimalDataField(name, number.Precision, number.Scale, isNullable: true),
        DateTimeDataField { DateTimeFormat: DateTimeFormat.Impala } =>
            new DateTimeDataField(name, DateTimeFormat.Impala, isAdjustedToUTC: false, isNullable: true),
        DateTimeDataField time => new DateTimeDataField(name, DateTimeFormat.Timestamp, time.IsAdjustedToUTC, time.Unit, isNullable: true),
        TimeDataField time => new TimeDataField(name, time.Precision, true) { IsAdjustedToUtc = time.IsAdjustedToUtc },
        _ => new DataField(name, column.ClrType, isNullable: true),
    };
}

/// <inheritdoc cref="Cells"/>
internal sealed class Cells<T>(DataField described, List<T?>? values) : Cells(described)
    where T : struct
{
    public List<T?> Values { get; } = values ?? [];

    public override int Count => Values.Count;

    public override string? Text(int row) => Values[row] is not { } value ? null : value switch
    {
        ReadOnlyMemory<char> text => text.ToString(),
        ReadOnlyMemory<byte> bytes => Convert.ToHexString(bytes.Span),
        bool truth => truth ? "true" : "false",
        DateOnly day => day.ToString("O", CultureInfo.InvariantCulture),
        DateTime time => new DateText(
            time, Field is DateTimeDataField { IsAdjustedToUTC: true } ? TimeSpan.Zero : null, HasTime: true).ToString(),
        _ when Field is TimeDataField time => TimeOfDay(Convert.ToInt64(value, CultureInfo.InvariantCulture), time.Precision),
        _ => ((IFormattable)value).ToString(null, CultureInfo.InvariantCulture),
    };

    public override Cells Take(int[] rows) => new Cells<T>(Field, [.. rows.Select(row => Values[row])]);

    public override void Add(Cells other) => Values.AddRange(((Cells<T>)other).Values);

    public override void MoveTo(ParquetRowGroupWriter group)
    {
        group.WriteAsync<T>(Field, Values.ToArray()).GetAwaiter().GetResult();
        ParquetBounds.Omit(group);
        Values.Clear();
    }

    protected override void Load(ParquetRowGroupReader group, DataField stored)
    {
        var column = new ParquetColumn<T, T?>(
            stored, value => value is DateTime time ? (T)(object)DateTime.SpecifyKind(time, DateTimeKind.Utc) : value, () => null);
        column.Load(group, CancellationToken.None);
        Values.AddRange(Enumerable.Range(0, (int)group.RowCount).Select(column.Read));
    }

    private static string TimeOfDay(long value, TimeUnitPrecision unit)
    {
        var seconds = value / (unit == TimeUnitPrecision.Millis ? 1e3m : unit == TimeUnitPrecision.Micros ? 1e6m : 1e9m);
        return FormattableString.Invariant($"{(int)seconds / 3600:00}:{(int)seconds / 60 % 60:00}:{seconds % 60:00.#########}");
    }
}
