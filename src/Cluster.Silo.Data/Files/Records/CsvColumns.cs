using System.Globalization;
using System.Linq.Expressions;
using System.Numerics;
using System.Reflection;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Sql;

namespace Cluster.Silo.Files.Records;

/// <summary>What the rows of CSV files are read as.</summary>
/// <param name="Subject">The name in errors.</param>
/// <param name="Members">The columns.</param>
/// <param name="Kinds">For each column, what an empty field can be.</param>
/// <param name="MakerFor">Returns the factory for a file, given which members it has values for.</param>
internal sealed record CsvShape<T>(
    string Subject, BoundMember[] Members, (bool IsText, bool IsNullable)[] Kinds, Func<bool[], Func<CsvRow, T>> MakerFor);

/// <summary>Converts rows to records according to their property types.</summary>
internal static class CsvColumns
{
    /// <exception cref="CsvValueException">The value is ambiguous.</exception>
    private delegate bool Parse<T>(ReadOnlySpan<char> text, CsvRow row, int member, out T value);

    private interface IColumn
    {
        object? ReadBoxed(CsvRow row);
    }

    /// <exception cref="CannotTravelException">A row cannot be read as this type.</exception>
    public static RecordBinder BinderOf(Type type) => !CellValue.IsPlain(type) && RecordBinder.Of(type) is { Members.Count: > 0 } binder
        ? binder
        : throw new CannotTravelException(type, "it has no properties to read columns into. Use a record.");

    public static CsvShape<T> Describe<T>()
    {
        var (binder, row) = (BinderOf(typeof(T)), Expression.Parameter(typeof(CsvRow)));
        var kinds = binder.Members.Select(member => (IsText(member.Type), member.IsNullable));
        return new(TypeNames.Of(typeof(T)), [.. binder.Members], [.. kinds], hasColumn => binder.Compiled(hasColumn, Compile));

        Func<CsvRow, T> Compile(bool[] hasColumn) => (Func<CsvRow, T>)binder.Making(row, (member, index) => hasColumn[index]
            ? Expression.Call(Expression.Constant(ColumnOf(member.Type, member.IsNullable, index)), nameof(Column<>.Read), null, row)
            : null).Compile();
    }

    /// <summary>Reads a column that may be null.</summary>
    public static Func<CsvRow, object?> ReaderOf(Type type, int index) => ((IColumn)ColumnOf(type, mayLack: true, index)).ReadBoxed;

    /// <summary>Reads the only property of a row.</summary>
    public static object? Read(Type type, bool mayLack, CsvRow row) => ((IColumn)ColumnOf(type, mayLack, 0)).ReadBoxed(row);

    /// <summary>Whether the type holds text, so that a quoted blank field is a value.</summary>
    public static bool IsText(Type type) => type == typeof(string) || type == typeof(char);

    private static object ColumnOf(Type type, bool mayLack, int index)
    {
        if (type == typeof(string))
            return new TextColumn(index, mayLack);

        var value = Nullable.GetUnderlyingType(type);
        return typeof(CsvColumns)
            .GetMethod(value is null ? nameof(Required) : nameof(Optional), BindingFlags.Static | BindingFlags.NonPublic)!
            .MakeGenericMethod(value ?? type)
            .Invoke(null, BindingFlags.DoNotWrapExceptions, null, [index], null)!;
    }

    private static RequiredColumn<T> Required<T>(int index) => new(index, ParserOf<T>());

    private static OptionalColumn<T> Optional<T>(int index)
        where T : struct => new(index, ParserOf<T>());

    private static Parse<T> ParserOf<T>() => (Parse<T>)(object)(Type.GetTypeCode(typeof(T)) switch
    {
        _ when typeof(T).IsEnum => Member<T>(EnumNames.Of(typeof(T))),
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
        TypeCode.Boolean => Plain(PlainValues.Boolean),
        TypeCode.Char => new Parse<char>(static (_, row, member, out value) =>
        {
            // A space is a character, too.
            var text = row.Field(member).Text;
            text = text.Length > 1 ? text.Trim() : text;
            value = text is [var only] ? only : default;
            return text.Length == 1;
        }),
        TypeCode.DateTime => Date(static date => (DateTime?)date.ToDateTime()),
        _ when typeof(T) == typeof(DateTimeOffset) => Date(static date => (DateTimeOffset?)date.ToDateTimeOffset()),
        _ when typeof(T) == typeof(DateOnly) => Date(static date =>
            date is { Offset: null, Clock.TimeOfDay.Ticks: 0 } ? DateOnly.FromDateTime(date.Clock) : (DateOnly?)null),
        _ when typeof(T) == typeof(TimeOnly) => Plain(PlainValues.TimeOfDay),
        _ when typeof(T) == typeof(TimeSpan) => Plain(PlainValues.Duration),
        _ when typeof(T) == typeof(Guid) => new Parse<Guid>(static (text, _, _, out value) => Guid.TryParse(text, out value)),
        _ => throw new CannotTravelException(
            typeof(T), "no column of a CSV file can be read as this type. Use numbers, text, dates, Guid, bool and enums."),
    });

    private static Parse<T> Plain<T>(Func<ReadOnlySpan<char>, T?> parse)
        where T : struct => (text, _, _, out value) =>
        {
            var found = parse(text);
            value = found.GetValueOrDefault();
            return found.HasValue;
        };

    private static Parse<T> Member<T>(EnumNames names) => (text, _, _, out value) =>
    {
        var found = names.Parse(text);
        value = found is null ? default! : (T)found;
        return found is not null;
    };

    private static Parse<T> Number<T>()
        where T : struct, INumber<T> => TryParseNumber;

    private static bool TryParseNumber<T>(ReadOnlySpan<char> text, CsvRow row, int member, out T value)
        where T : struct, INumber<T>
    {
        // Only a point before three digits can separate thousands.
        if (typeof(T) == typeof(double) && row.Options.DecimalComma != true && text is not [.., '.', _, _, _]
            && NumberText.TryParseShort(text, '.', out var plain) && row.UnitOf(member).Accepts(default, plain == 0))
        {
            value = (T)(object)plain;
            return true;
        }

        if (text.IsEmpty || !char.IsAsciiDigit(text[^1]))
        {
            if ((typeof(T) == typeof(double) || typeof(T) == typeof(float)) && MissingValues.IsNotFinite(text))
            {
                value = T.CreateChecked(Is(text, "NaN") ? double.NaN : text[0] == '-' ? double.NegativeInfinity : double.PositiveInfinity);
                return true;
            }

            if (MissingValues.Contains(text))
            {
                value = default;
                return false;
            }
        }

        // Whatever the separator, 1.234 is a thousand in a column whose other numbers have decimal commas.
        var comma = row.Options.DecimalComma;
        if (new CsvNumbers(comma, ';').IsAmbiguous(text))
        {
            var isNeeded = new CsvNumbers(null, row.Layout.Separator).IsAmbiguous(text);
            comma = row.DecimalComma(member, isNeeded) ?? (isNeeded
                ? throw new CsvValueException(
                    member, $"'{text}' could have a decimal comma or a decimal point. Set DecimalComma in CsvOptions.")
                : false);
        }

        return new CsvNumbers(comma, row.Layout.Separator).TryParse(text, out value, out var unit)
            && !(T.IsZero(value) && SmallNumbers.IsNotZero(text))
            && (row.UnitOf(member).Accepts(unit, T.IsZero(value)) ? true : throw new CsvValueException(member, ColumnUnit.Mixed(text)));
    }

    private static Parse<T> Date<T>(Func<DateText, T?> convert)
        where T : struct => (text, row, member, out value) =>
        {
            var converted = ParseDate(text, row, member) is { } date ? convert(date) : null;
            value = converted.GetValueOrDefault();
            return converted.HasValue;
        };

    private static DateText? ParseDate(ReadOnlySpan<char> text, CsvRow row, int member)
    {
        // Only a date that begins with two short numbers has an ambiguous order.
        var mark = text.IndexOfAnyExceptInRange('0', '9');
        var hasOrder = mark is 1 or 2 && text[mark..] is ['/' or '.' or '-', >= '0' and <= '9', ..];
        var dayFirst = hasOrder ? row.DayFirst(member) : null;
        if (DateText.Parse(text, dayFirst) is { } date)
            return date;

        if (dayFirst is { } isDayFirst && DateText.Parse(text, !isDayFirst) is not null)
        {
            var reason = row.Options.DayFirst is null ? "other dates of the file have" : "DayFirst in CsvOptions says that dates have";
            throw new CsvValueException(
                member,
                $"'{text}' is not a date, since {reason} the {(isDayFirst ? "day" : "month")} first. Write all dates in one order.");
        }

        return DateText.IsAmbiguous(text)
            ? throw new CsvValueException(
                member, $"'{text}' could have the day or the month first. Set DayFirst in CsvOptions.")
            : null;
    }

    private static bool Is(ReadOnlySpan<char> text, string word) => text.Equals(word, StringComparison.OrdinalIgnoreCase);

    /// <summary>Reads a value; false if it is missing. Values take precedence over markers: an enum may have a member None.</summary>
    private static bool TryRead<T>(int index, Parse<T> parse, CsvRow row, out T value)
    {
        var text = row.Field(index).Text.Trim();
        if (parse(text, row, index, out value))
            return true;

        if (MissingValues.Contains(text))
            return false;

        var isDate = typeof(T) == typeof(DateTime) || typeof(T) == typeof(DateTimeOffset) || typeof(T) == typeof(DateOnly);
        var hint = BrokenCells.Contains(text) ? $" {BrokenCells.Explain(text.ToString())}"
            : isDate ? " Dates are read as 2024-12-31, 31.12.2024, 12/31/2024 and 31 Dec 2024; read others as text."
            : typeof(T) == typeof(TimeSpan) ? " Durations are read as 37:15:00. Read a number without a unit as a number."
            : "";
        throw new CsvValueException(index, $"'{text}' is not a valid {TypeNames.Of(typeof(T))}.{hint}");
    }

    /// <summary>A property's column.</summary>
    private abstract class Column<T> : IColumn
    {
        public abstract T Read(CsvRow row);

        public object? ReadBoxed(CsvRow row) => Read(row);
    }

    private sealed class TextColumn(int index, bool mayLack) : Column<string?>
    {
        public override string? Read(CsvRow row)
        {
            var field = row.Field(index);
            return mayLack && field is { Text.IsEmpty: true, IsQuoted: false } ? null : field.Text.ToString();
        }
    }

    private sealed class RequiredColumn<T>(int index, Parse<T> parse) : Column<T>
    {
        public override T Read(CsvRow row) => TryRead(index, parse, row, out var value)
            ? value
            : throw new CsvValueException(index, $"the value is missing. Make the property {TypeNames.Of(typeof(T))}? if it may be.");
    }

    private sealed class OptionalColumn<T>(int index, Parse<T> parse) : Column<T?>
        where T : struct
    {
        public override T? Read(CsvRow row) => TryRead(index, parse, row, out var value) ? value : null;
    }
}
