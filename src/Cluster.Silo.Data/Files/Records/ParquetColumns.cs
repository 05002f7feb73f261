using System.Globalization;
using System.Numerics;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Sql;
using Parquet;
using Parquet.Schema;
using Meta = Parquet.Meta;

namespace Cluster.Silo.Files.Records;

/// <summary>A record property and its source column in the current file.</summary>
internal abstract class ParquetProperty(BoundMember member)
{
    public BoundMember Member { get; } = member;

    /// <summary>Whether the file lacks the column, so that the property keeps its default.</summary>
    public bool IsAbsent { get; set; }

    /// <summary>The column's name, once there is one.</summary>
    public string? Column { get; private set; }

    public static ParquetProperty Of(BoundMember member) =>
        (ParquetProperty)Activator.CreateInstance(typeof(ParquetProperty<>).MakeGenericType(member.Type), member, member.IsNullable)!;

    public virtual void Use(DataField column) => Column = column.Name;

    /// <summary>Takes the value of all rows from a folder of the file's path.</summary>
    public abstract void Use(HivePartition partition, string path, Type record);

    /// <summary>Gives all rows one value, converted as if a column had stored it.</summary>
    public abstract void Use(DataField column, object stored);

    /// <summary>Makes the value missing in all rows.</summary>
    public abstract void UseNull(string column);

    public abstract void Load(ParquetRowGroupReader group, CancellationToken cancellationToken);
}

/// <inheritdoc cref="ParquetProperty"/>
/// <param name="member">The property.</param>
/// <param name="mayLack">Whether text may be null.</param>
internal sealed class ParquetProperty<T>(BoundMember member, bool mayLack) : ParquetProperty(member)
{
    private DataField _field = null!;
    private ParquetColumn<T>? _column;

    public override void Use(DataField column)
    {
        base.Use(column);
        _field = column;
        _column = null;
    }

    public override void Use(HivePartition partition, string path, Type record) =>
        _column = new Constant((T)FolderColumns.ValueOf(partition, typeof(T), mayLack, path, record)!);

    public override void Use(DataField column, object stored)
    {
        Use(column);
        _column = new Constant(ParquetColumns.Create<T>(column, mayLack).ValueOf(stored));
    }

    public override void UseNull(string column) => _column = new Constant(ParquetColumns.Missing<T>(column, mayLack));

    public override void Load(ParquetRowGroupReader group, CancellationToken cancellationToken)
    {
        _column ??= ParquetColumns.Create<T>(_field, mayLack);
        _column.Load(group, cancellationToken);
    }

    public T Read(ParquetRow row) => _column!.Read(row.Index);

    private sealed class Constant(T value) : ParquetColumn<T>
    {
        public override void Load(ParquetRowGroupReader group, CancellationToken cancellationToken)
        {
        }

        public override T Read(int row) => value;

        public override T ValueOf(object stored) => value;
    }
}

/// <summary>The values of a column in a row group.</summary>
internal abstract class ParquetColumn<T>
{
    public abstract void Load(ParquetRowGroupReader group, CancellationToken cancellationToken);

    public abstract T Read(int row);

    public abstract T ValueOf(object stored);
}

/// <summary>A column that is stored in a type, and read as another.</summary>
internal sealed class ParquetColumn<TStored, T>(DataField column, Func<TStored, T> convert, Func<T> missing) : ParquetColumn<T>
    where TStored : struct
{
    private TStored[] _values = [];
    private int[] _levels = [];

    private bool IsOptional => column.MaxDefinitionLevel > 0;

    public override void Load(ParquetRowGroupReader group, CancellationToken cancellationToken) =>
        LoadAsync(group, cancellationToken).GetAwaiter().GetResult();

    public async Task LoadAsync(ParquetRowGroupReader group, CancellationToken cancellationToken)
    {
        if (typeof(TStored) == typeof(bool))
            ThrowIfRuns(group.GetMetadata(column)!.MetaData!);

        var rows = checked((int)group.RowCount);
        if (_values.Length < rows)
        {
            _values = new TStored[rows];
            _levels = IsOptional ? new int[rows] : [];
        }

        var levels = IsOptional ? _levels.AsMemory(0, rows) : (Memory<int>?)null;
        var reading = column is DecimalDataField number && _values is decimal[] decimals
            ? ParquetDecimals.ReadAsync(group, number, decimals.AsMemory(0, rows), levels, cancellationToken)
            : group.ReadRawAsync(column, _values.AsMemory(0, rows), levels, null, cancellationToken);
        await reading.ConfigureAwait(false);
        if (IsOptional)
        {
            // Nulls are not stored. Move each value to its row, starting from the end.
            var next = _levels.AsSpan(0, rows).Count(column.MaxDefinitionLevel);
            for (var row = rows - 1; next < row + 1 && next > 0; row--)
            {
                if (_levels[row] == column.MaxDefinitionLevel)
                    _values[row] = _values[--next];
            }
        }
    }

    /// <summary>Rejects run-length-encoded booleans, which the library reads as all false.</summary>
    private static void ThrowIfRuns(Meta.ColumnMetaData chunk)
    {
        var isRuns = chunk.EncodingStats is { Count: > 0 } pages
            ? pages.Exists(
                page => page.PageType is Meta.PageType.DATA_PAGE or Meta.PageType.DATA_PAGE_V2 && page.Encoding == Meta.Encoding.RLE)
            : !chunk.Encodings.Contains(Meta.Encoding.PLAIN);
        if (isRuns)
        {
            throw new ParquetTypeException(
                "holds booleans in the RLE encoding, which is not supported. "
                + "Write the file with data pages of version 1, or query it with SQL.");
        }
    }

    public override T Read(int row) => IsOptional && _levels[row] != column.MaxDefinitionLevel ? missing() : Converted(_values[row]);

    public override T ValueOf(object stored) => Converted((TStored)stored);

    private T Converted(TStored stored)
    {
        try
        {
            return convert(stored);
        }
        catch (Exception e) when (e is OverflowException or FormatException)
        {
            throw new ParquetValueException(
                column.Name, $"'{Convert.ToString(stored, CultureInfo.InvariantCulture)}' is not a valid {TypeNames.Of(typeof(T))}.");
        }
    }
}

/// <summary>Chooses the conversion from a column to a property.</summary>
internal static class ParquetColumns
{
    private const long NanosecondsPerTick = 100;
    private const BindingFlags Own = BindingFlags.Static | BindingFlags.NonPublic;

    /// <exception cref="ParquetTypeException">The types do not fit.</exception>
    public static ParquetColumn<T> Create<T>(DataField field, bool mayLack)
    {
        var value = Nullable.GetUnderlyingType(typeof(T));
        return (ParquetColumn<T>)typeof(ParquetColumns).GetMethod(value is null ? nameof(Required) : nameof(Optional), Own)!
            .MakeGenericMethod(field.ClrType, value ?? typeof(T))
            .Invoke(null, BindingFlags.DoNotWrapExceptions, null, value is null ? [field, mayLack] : [field], null)!;
    }

    /// <summary>Returns the property value to use for a missing value.</summary>
    public static T Missing<T>(string column, bool mayLack)
    {
        if (default(T) is not null)
            throw new ParquetValueException(column, $"the value is missing. Make the property {TypeNames.Of(typeof(T))}? if it may be.");
        return typeof(T) == typeof(string) && !mayLack ? (T)(object)"" : default!;
    }

    private static ParquetColumn<TStored, T> Required<TStored, T>(DataField field, bool mayLack)
        where TStored : struct => new(field, Conversion<TStored, T>(field), () => Missing<T>(field.Name, mayLack));

    private static ParquetColumn<TStored, T?> Optional<TStored, T>(DataField field)
        where TStored : struct
        where T : struct
    {
        var convert = Conversion<TStored, T>(field);
        return new(field, stored => convert(stored), () => null);
    }

    private static Func<TStored, T> Conversion<TStored, T>(DataField field) =>
        (Func<TStored, T>)(Find(typeof(TStored), typeof(T), field) ?? throw new ParquetTypeException(
            $"holds {NameOf(typeof(TStored), field)}, which cannot be read as {TypeNames.Of(typeof(T))}. "
            + $"Give the property the type of the column."));

    private static Delegate? Find(Type stored, Type type, DataField field)
    {
        if (field is TimeDataField time)
        {
            var ticks = TicksOf(time.Precision);
            return type == typeof(TimeOnly) ? Make(nameof(AsTime), stored, ticks)
                : type == typeof(TimeSpan) ? Make(nameof(AsSpan), stored, ticks)
                : type == typeof(string) && Make(nameof(AsTime), stored, ticks) is Func<long, TimeOnly> read
                    ? (long count) => (string)CellValue.As(read(count), type)!
                : null;
        }

        if (stored == typeof(DateTime) && type == stored)
        {
            var kind = field is DateTimeDataField { DateTimeFormat: DateTimeFormat.Timestamp, IsAdjustedToUTC: true }
                ? DateTimeKind.Utc
                : DateTimeKind.Unspecified;
            return (DateTime moment) => DateTime.SpecifyKind(moment, kind);
        }

        if (stored == type)
            return Make(nameof(Same), stored);

        if (stored == typeof(Guid) && type == typeof(string))
            return (Guid id) => id.ToString();

        if (stored == typeof(ReadOnlyMemory<char>))
        {
            return type == typeof(string) ? (ReadOnlyMemory<char> text) => TextOf(text)
                : type == typeof(char) ? (ReadOnlyMemory<char> text) => text.Length == 1 ? text.Span[0] : throw new FormatException()
                : type == typeof(Guid) ? (ReadOnlyMemory<char> text) => Guid.Parse(text.Span)
                : type == typeof(decimal) ? (ReadOnlyMemory<char> text) => CellValue.ParseDecimal(text.Span)
                : type.IsEnum ? Make(nameof(AsEnum), type)
                : null;
        }

        if (stored == typeof(ReadOnlyMemory<byte>))
        {
            // Older writers store strings as unannotated bytes.
            return type == typeof(byte[]) ? (ReadOnlyMemory<byte> bytes) => bytes.ToArray()
                : type == typeof(string) ? (ReadOnlyMemory<byte> bytes) =>
                    Utf8.IsValid(bytes.Span) ? Encoding.UTF8.GetString(bytes.Span) : throw new FormatException()
                : null;
        }

        if (stored == typeof(DateOnly))
            return type == typeof(DateTime) ? (DateOnly day) => day.ToDateTime(TimeOnly.MinValue) : null;

        if (stored == typeof(DateTime))
        {
            return type == typeof(DateTimeOffset) ? (DateTime moment) => new DateTimeOffset(DateTime.SpecifyKind(moment, DateTimeKind.Utc))
                : type == typeof(DateOnly) ? (DateTime moment) =>
                    moment.TimeOfDay == TimeSpan.Zero ? DateOnly.FromDateTime(moment) : throw new FormatException()
                : null;
        }

        // Never truncate: a column that can hold fractions cannot be read as integers.
        var keepsFractions = !IsInteger(stored) && IsInteger(type) && field is not DecimalDataField { Scale: 0 };
        if (IsNumber(stored) && IsNumber(type) && !keepsFractions)
            return Make(nameof(AsNumber), stored, type);
        return IsInteger(stored) && type.IsEnum ? Make(nameof(AsNumberedEnum), stored, type) : null;
    }

    private static Delegate Make(string method, params object[] arguments)
    {
        var types = arguments.OfType<Type>().ToArray();
        return (Delegate)typeof(ParquetColumns).GetMethod(method, Own)!.MakeGenericMethod(types).Invoke(
            null, BindingFlags.DoNotWrapExceptions, null, [.. arguments.Skip(types.Length)], null)!;
    }

    private static Func<T, T> Same<T>() => value => value;

    private static Func<TFrom, TTo> AsNumber<TFrom, TTo>()
        where TFrom : struct, INumber<TFrom>
        where TTo : struct, INumber<TTo> => number =>
            NumberConversion.To<TFrom, TTo>(number) is var value && (!TTo.IsZero(value) || TFrom.IsZero(number))
                ? value
                : throw new OverflowException();

    private static Func<ReadOnlyMemory<char>, T> AsEnum<T>()
        where T : struct, Enum
    {
        var names = EnumNames.Of(typeof(T));
        return text => (T)(names.Parse(text.Span) ?? throw new FormatException());
    }

    private static Func<TFrom, T> AsNumberedEnum<TFrom, T>()
        where TFrom : struct, INumber<TFrom>
        where T : struct, Enum
    {
        var names = EnumNames.Of(typeof(T));
        return number => (T)(names.FromNumber(number) ?? throw new FormatException());
    }

    private static Func<TStored, TimeOnly> AsTime<TStored>((long Ticks, long Parts) unit)
        where TStored : struct, INumber<TStored> => time => new TimeOnly(long.CreateChecked(time) * unit.Ticks / unit.Parts);

    private static Func<TStored, TimeSpan> AsSpan<TStored>((long Ticks, long Parts) unit)
        where TStored : struct, INumber<TStored> => time => new TimeSpan(long.CreateChecked(time) * unit.Ticks / unit.Parts);

    private static (long Ticks, long Parts) TicksOf(TimeUnitPrecision precision) => precision switch
    {
        TimeUnitPrecision.Millis => (TimeSpan.TicksPerMillisecond, 1L),
        TimeUnitPrecision.Micros => (TimeSpan.TicksPerMicrosecond, 1L),
        _ => (1L, NanosecondsPerTick),
    };

    private static string TextOf(ReadOnlyMemory<char> text) =>
        MemoryMarshal.TryGetString(text, out var whole, out _, out var length) && length == whole.Length ? whole : text.ToString();

    public static bool IsNumber(Type type) => IsInteger(type) || type == typeof(float) || type == typeof(double) || type == typeof(decimal);

    private static bool IsInteger(Type type) => !type.IsEnum && Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.UInt64;

    private static string NameOf(Type stored, DataField field) => field switch
    {
        TimeDataField => "times of day",
        DecimalDataField { Scale: > 0 } column => $"decimals with {column.Scale} places",
        _ when stored == typeof(ReadOnlyMemory<char>) => "text",
        _ when stored == typeof(ReadOnlyMemory<byte>) => "bytes",
        _ when stored == typeof(DateOnly) => "dates",
        _ when stored == typeof(DateTime) => "dates with times",
        _ => $"values of the type {TypeNames.Of(stored)}",
    };
}
