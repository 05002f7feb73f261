using System.Linq.Expressions;
using System.Numerics;
using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Results;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;
using Parquet;
using Parquet.Schema;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>A column of a file that is written. It holds the values of one row group.</summary>
internal abstract class ParquetOutput<T>
{
    public abstract bool IsDecimal { get; }

    /// <summary>The column's name and type. For decimals, call it after the last item.</summary>
    public abstract DataField Describe();

    /// <summary>Adds the item's value. Returns its length if it is a string, and otherwise 0.</summary>
    public abstract int Add(T item);

    public abstract void MoveTo(RowWriter spilled);

    public abstract void Load(RowReader spilled, int rows);

    public abstract void WriteTo(ParquetRowGroupWriter group, DataField field);
}

/// <inheritdoc cref="ParquetOutput{T}"/>
internal sealed class ParquetOutput<T, TMember, TStored>(DataField described, Func<T, TMember> member, Func<TMember, TStored?> store)
    : ParquetOutput<T>
    where TStored : struct
{
    private readonly List<TMember> _values = [];
    private readonly DecimalRange _range = new();

    public override bool IsDecimal => typeof(TStored) == typeof(decimal);

    private Codec<TMember> Codec => field ??= new CodecSet(forKeys: false).Get<TMember>();

    public override DataField Describe() => IsDecimal ? _range.Describe(described) : described;

    public override int Add(T item)
    {
        var value = member(item);
        _values.Add(value);
        if (IsDecimal && store(value) is decimal number)
            _range.Add(number);

        return (value as string)?.Length ?? 0;
    }

    public override void MoveTo(RowWriter spilled)
    {
        _values.ForEach(value => Codec.Write(spilled, value));
        _values.Clear();
    }

    public override void Load(RowReader spilled, int rows) => _values.AddRange(Enumerable.Range(0, rows).Select(_ => Codec.Read(spilled)));

    public override void WriteTo(ParquetRowGroupWriter group, DataField field)
    {
        var stored = _values.Select(store).ToArray();
        var written = field.IsNullable
            ? group.WriteAsync<TStored>(field, stored)
            : group.WriteAsync<TStored>(field, Array.ConvertAll(stored, value => value.GetValueOrDefault()));
        written.GetAwaiter().GetResult();
        ParquetBounds.Correct(group, stored);
        _values.Clear();
    }
}

/// <summary>Finds the scale of a decimal column from its values.</summary>
internal sealed class DecimalRange
{
    /// <summary>The maximum scale. Values with more decimal places are rounded.</summary>
    private const int MaxPlaces = 18;

    /// <summary>The highest precision that readers support.</summary>
    private const int Precision = 38;

    /// <summary>Enough for most data, so that files of one table have one type. SQL can still multiply three such numbers.</summary>
    private int _places = 6;

    private decimal _greatest;

    public static decimal Round(decimal value, string column) => Math.Round(value, MaxPlaces) is var rounded && (rounded != 0 || value == 0)
        ? rounded
        : throw new ResultException(
            $"{column} has the value {value}, which the {MaxPlaces} places of a decimal column would round to 0. "
            + "Round the values, or select them as double or as text.");

    public void Add(decimal value)
    {
        _greatest = Math.Max(_greatest, Math.Abs(value));
        while (_places < value.Scale && Math.Round(value, _places) != value)
            _places++;
    }

    public DataField Describe(DataField column) => new BigInteger(_greatest) < BigInteger.Pow(10, Precision - _places)
        ? new DecimalDataField(column.Name, Precision, _places, isNullable: column.IsNullable)
        : throw new ResultException(
            $"{column.Name} has the value {_greatest} and one with {_places} places. Together they exceed the {Precision} digits "
            + "of a decimal in Parquet. Round the values, or select them as double or as text.");
}

/// <summary>Maps properties to columns.</summary>
internal static class ParquetOutputs
{
    public static List<ParquetOutput<T>> Of<T>()
    {
        var item = Expression.Parameter(typeof(T));
        return CsvLine.IsValue(typeof(T))
            ? [Column<T>("Value", item, item)]
            : [.. new Columns(typeof(T)).All.Select(member => Column<T>(member.Name, item, member.Reading(item)))];
    }

    private static ParquetOutput<T> Column<T>(string name, ParameterExpression item, Expression member)
    {
        var type = Nullable.GetUnderlyingType(member.Type) ?? member.Type;
        var isOptional = type != member.Type || !type.IsValueType;
        var same = Expression.Parameter(type);
        return Type.GetTypeCode(type) switch
        {
            _ when type.IsEnum => Make(Field(typeof(string)), (Enum value) => EnumNames.NameOf(value).AsMemory()),
            TypeCode.String => Make(Field(typeof(string)), (string value) => value.AsMemory()),
            TypeCode.Char => Make(Field(typeof(string)), (char value) => value.ToString().AsMemory()),
            TypeCode.Decimal => Make(Field(type), (decimal value) => DecimalRange.Round(value, name)),
            TypeCode.DateTime => Make(Moment(isUtc: false), (DateTime value) => WithoutZone(value)),
            _ when type == typeof(DateTimeOffset) => Make(Moment(isUtc: true), (DateTimeOffset value) => value.UtcDateTime),
            _ when type == typeof(TimeOnly) => Make(
                new TimeDataField(name, TimeUnitPrecision.Micros, isOptional) { IsAdjustedToUtc = false },
                (TimeOnly value) => value.Ticks / TimeSpan.TicksPerMicrosecond),
            _ => Make(Field(type), Expression.Lambda(same, same)),
        };

        DataField Field(Type stored) => new(name, stored, isOptional);

        DateTimeDataField Moment(bool isUtc) => new(name, DateTimeFormat.Timestamp, isUtc, DateTimeTimeUnit.Micros, isOptional);

        // The converter receives only non-null values.
        ParquetOutput<T> Make(DataField field, LambdaExpression convert)
        {
            var value = Expression.Parameter(member.Type);
            var optional = typeof(Nullable<>).MakeGenericType(convert.ReturnType);
            var converted = Expression.Invoke(convert, Expression.Convert(value, convert.Parameters[0].Type));
            Expression stored = Expression.Convert(converted, optional);
            if (isOptional)
            {
                var isNull = Expression.Equal(value, Expression.Constant(null, value.Type));
                stored = Expression.Condition(isNull, Expression.Default(optional), stored);
            }

            return (ParquetOutput<T>)Activator.CreateInstance(
                typeof(ParquetOutput<,,>).MakeGenericType(typeof(T), member.Type, convert.ReturnType),
                field,
                Expression.Lambda(member, item).Compile(),
                Expression.Lambda(stored, value).Compile())!;
        }
    }

    /// <summary>A local time becomes UTC, so that the file does not depend on the silo's time zone.</summary>
    private static DateTime WithoutZone(DateTime time) =>
        time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : DateTime.SpecifyKind(time, DateTimeKind.Utc);
}
