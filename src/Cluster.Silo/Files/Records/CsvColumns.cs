using System.Globalization;
using System.Linq.Expressions;
using System.Numerics;
using System.Reflection;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using nietras.SeparatedValues;

namespace Cluster.Silo.Files.Records;

/// <summary>The row that a record is made of.</summary>
internal sealed class CsvRow(bool? decimalComma)
{
    private SepReader _reader = null!;
    private CsvLayout _layout = null!;

    /// <summary>Reads numbers as they are written in this file.</summary>
    public CsvNumbers Numbers { get; private set; }

    public void Begin(SepReader reader, CsvLayout layout)
    {
        _reader = reader;
        _layout = layout;
        Numbers = new CsvNumbers(decimalComma, layout.Separator);
    }

    /// <summary>The text of a property's column.</summary>
    public ReadOnlySpan<char> Text(int member)
    {
        var row = _reader.Current;
        var column = _layout.Columns[member];
        return column < row.ColCount ? row[column].Span : throw new CsvValueException(member, $"the row has only {row.ColCount} values.");
    }
}

/// <summary>Makes records of rows, by the types of their properties.</summary>
internal static class CsvColumns
{
    private static readonly string[] DateFormats =
    [
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd HH:mm:ss.FFFFFFFK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd HH:mmK", "yyyy-MM-dd", "yyyy/MM/dd", "yyyy/MM/dd HH:mm:ss", "yyyyMMdd",
        "d.M.yyyy", "d.M.yyyy HH:mm", "d.M.yyyy HH:mm:ss",
    ];

    /// <summary>What people and databases write where a number or a date is missing.</summary>
    private static readonly string[] Missing = ["", "NA", "N/A", "NULL", "None", "\\N", "-"];

    private delegate bool Parse<T>(ReadOnlySpan<char> text, CsvNumbers numbers, out T value);

    /// <exception cref="CannotTravelException">The type is none that a row can be.</exception>
    public static RecordShape ShapeOf(Type type)
    {
        var shape = RecordShape.Of(type);
        return shape.Members.Count > 0 ? shape : throw new CannotTravelException(type, "it has no properties to read columns into. Use a record.");
    }

    public static LambdaExpression Making(RecordShape shape)
    {
        var row = Expression.Parameter(typeof(CsvRow));
        return shape.Making(row, (member, index) =>
        {
            var column = ColumnOf(member, index);
            return Expression.Call(Expression.Constant(column), nameof(Column<>.Read), null, row);
        });
    }

    /// <summary>Whether a property of text may be null.</summary>
    public static bool MayLack(MemberInfo member) =>
        member is PropertyInfo property && new NullabilityInfoContext().Create(property).ReadState == NullabilityState.Nullable;

    private static object ColumnOf(MemberInfo member, int index)
    {
        var type = RecordShape.TypeOf(member);
        if (type == typeof(string))
        {
            return new TextColumn(index, MayLack(member));
        }

        var value = Nullable.GetUnderlyingType(type);
        return typeof(CsvColumns).GetMethod(value is null ? nameof(Required) : nameof(Optional), BindingFlags.Static | BindingFlags.NonPublic)!
            .MakeGenericMethod(value ?? type)
            .Invoke(null, BindingFlags.DoNotWrapExceptions, null, [index], null)!;
    }

    private static RequiredColumn<T> Required<T>(int index) => new(index, ParserOf<T>());

    private static OptionalColumn<T> Optional<T>(int index)
        where T : struct => new(index, ParserOf<T>());

    private static Parse<T> ParserOf<T>() => (Parse<T>)(object)(Type.GetTypeCode(typeof(T)) switch
    {
        _ when typeof(T).IsEnum => new Parse<T>(static (text, _, out value) =>
        {
            var isKnown = Enum.TryParse(typeof(T), text, ignoreCase: true, out var found) && Enum.IsDefined(typeof(T), found);
            value = isKnown ? (T)found! : default!;
            return isKnown;
        }),
        TypeCode.Byte => Number<byte>(),
        TypeCode.SByte => Number<sbyte>(),
        TypeCode.Int16 => Number<short>(),
        TypeCode.UInt16 => Number<ushort>(),
        TypeCode.Int32 => Number<int>(),
        TypeCode.UInt32 => Number<uint>(),
        TypeCode.Int64 => Number<long>(),
        TypeCode.UInt64 => Number<ulong>(),
        TypeCode.Single => Number<float>(),
        TypeCode.Double => Number<double>(),
        TypeCode.Decimal => Number<decimal>(),
        TypeCode.Boolean => new Parse<bool>(static (text, _, out value) =>
        {
            value = Is(text, "true") || Is(text, "yes") || Is(text, "1");
            return value || Is(text, "false") || Is(text, "no") || Is(text, "0");
        }),
        TypeCode.Char => new Parse<char>(static (text, _, out value) =>
        {
            value = text[0];
            return text.Length == 1;
        }),
        TypeCode.DateTime => new Parse<DateTime>(static (text, _, out value) =>
            DateTime.TryParseExact(text, DateFormats, CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind, out value)),
        _ when typeof(T) == typeof(DateTimeOffset) => new Parse<DateTimeOffset>(static (text, _, out value) =>
            DateTimeOffset.TryParseExact(text, DateFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out value)),
        _ when typeof(T) == typeof(DateOnly) => new Parse<DateOnly>(static (text, _, out value) =>
            DateOnly.TryParseExact(text, ["yyyy-MM-dd", "yyyy/MM/dd", "yyyyMMdd", "d.M.yyyy"], CultureInfo.InvariantCulture, DateTimeStyles.None, out value)),
        _ when typeof(T) == typeof(TimeOnly) => new Parse<TimeOnly>(static (text, _, out value) => TimeOnly.TryParse(text, CultureInfo.InvariantCulture, out value)),
        _ when typeof(T) == typeof(TimeSpan) => new Parse<TimeSpan>(static (text, _, out value) => TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out value)),
        _ when typeof(T) == typeof(Guid) => new Parse<Guid>(static (text, _, out value) => Guid.TryParse(text, out value)),
        _ => throw new CannotTravelException(typeof(T), "no column of a CSV file can be read as this type. Use numbers, text, dates, Guid, bool and enums."),
    });

    private static Parse<T> Number<T>()
        where T : struct, INumber<T> => static (text, numbers, out value) => numbers.TryParse(text, out value);

    private static bool IsMissing(ReadOnlySpan<char> text)
    {
        foreach (var missing in Missing)
        {
            if (Is(text, missing))
            {
                return true;
            }
        }

        return false;
    }

    private static bool Is(ReadOnlySpan<char> text, string word) => text.Equals(word, StringComparison.OrdinalIgnoreCase);

    /// <summary>A property's column.</summary>
    private abstract class Column<T>
    {
        public abstract T Read(CsvRow row);
    }

    private sealed class TextColumn(int index, bool mayLack) : Column<string?>
    {
        public override string? Read(CsvRow row) => row.Text(index) is { IsEmpty: false } text ? text.ToString() : mayLack ? null : "";
    }

    private sealed class RequiredColumn<T>(int index, Parse<T> parse) : Column<T>
    {
        public override T Read(CsvRow row)
        {
            var text = row.Text(index).Trim();
            return IsMissing(text)
                ? throw new CsvValueException(index, $"the value is missing. Make the property {TypeNames.Of(typeof(T))}? if it may be.")
                : ParseOrThrow(index, parse, row, text);
        }
    }

    private sealed class OptionalColumn<T>(int index, Parse<T> parse) : Column<T?>
        where T : struct
    {
        public override T? Read(CsvRow row)
        {
            var text = row.Text(index).Trim();
            return IsMissing(text) ? null : ParseOrThrow(index, parse, row, text);
        }
    }

    private static T ParseOrThrow<T>(int index, Parse<T> parse, CsvRow row, ReadOnlySpan<char> text)
    {
        if (row.Numbers.IsAmbiguous(text) && typeof(T).GetInterface("INumber`1") is not null)
        {
            throw new CsvValueException(index, $"'{text}' may be meant with a decimal comma or with a decimal point. Set DecimalComma in CsvOptions.");
        }

        return parse(text, row.Numbers, out var value)
            ? value
            : throw new CsvValueException(index, $"'{text}' is no {TypeNames.Of(typeof(T))}.{(typeof(T) == typeof(DateTime) || typeof(T) == typeof(DateOnly) ? " Dates are read as 2024-12-31 and 31.12.2024; read others as text." : "")}");
    }
}
