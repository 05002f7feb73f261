using System.Globalization;
using System.Numerics;
using Cluster.Data.Pipelines;

namespace Cluster.Sql;

/// <summary>Converts a cell value to the type that the caller requests, or throws if the value does not fit.</summary>
internal static class CellValue
{
    private static readonly HashSet<Type> OtherPlainTypes =
    [
        typeof(string), typeof(decimal), typeof(BigInteger), typeof(Guid),
        typeof(DateTime), typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan),
    ];

    /// <summary>Returns whether a type maps to a single value instead of a row.</summary>
    public static bool IsPlain(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return type is { IsPrimitive: true } or { IsEnum: true } or { IsArray: true } || OtherPlainTypes.Contains(type);
    }

    /// <exception cref="InvalidCastException">The value does not fit.</exception>
    /// <exception cref="FormatException">The text is not a number.</exception>
    /// <exception cref="OverflowException">The number is too large, or would be rounded to 0.</exception>
    /// <exception cref="ArgumentException">The enum has no such name.</exception>
    public static object? As(object? value, Type type)
    {
        var target = Nullable.GetUnderlyingType(type) ?? type;
        if (value is null)
        {
            return !type.IsValueType || target != type
                ? null
                : throw new InvalidCastException(
                    $"the value is NULL, which {type.Name} cannot be. Use {type.Name}?, or coalesce in the query.");
        }

        if (target.IsInstanceOfType(value))
            return value;

        if (target.IsEnum)
        {
            var names = EnumNames.Of(target);
            return (value is string name ? names.Parse(name) : names.FromNumber(Number(value, Enum.GetUnderlyingType(target))))
                ?? throw new ArgumentException($"{target.Name} has no member for '{value}'. Add one, or read it as a string.");
        }

        return value switch
        {
            List<object?> list when ElementType(target) is { } element => Array(list, element, target),
            DateTime time when target == typeof(DateOnly) && time.TimeOfDay == TimeSpan.Zero => DateOnly.FromDateTime(time),
            DateTime time when target == typeof(DateTimeOffset) => new DateTimeOffset(time, TimeSpan.Zero),
            DateTimeOffset time when target == typeof(DateTime) => time.UtcDateTime,
            DateOnly date when target == typeof(DateTime) => date.ToDateTime(TimeOnly.MinValue),
            TimeOnly time when target == typeof(TimeSpan) => time.ToTimeSpan(),
            TimeOnly time when target == typeof(string) => time.ToString("HH:mm:ss.FFFFFF", CultureInfo.InvariantCulture),
            Guid id when target == typeof(string) => id.ToString(),
            string { Length: 1 } letter when target == typeof(char) => letter[0],
            string digits when target == typeof(decimal) => ParseDecimal(digits),
            _ => Number(value, target),
        };
    }

    /// <summary>Parses a number. The division removes trailing zeros, to match the conversion from double.</summary>
    public static decimal ParseDecimal(ReadOnlySpan<char> digits) =>
        SmallNumbers.Kept(decimal.Parse(digits, NumberStyles.Float, CultureInfo.InvariantCulture), digits)
        / 1.0000000000000000000000000000m;

    private static object Number(object value, Type target)
    {
        if (!IsNumber(value.GetType()) || !IsNumber(target))
        {
            throw new InvalidCastException(
                $"a value of type {value.GetType().Name} does not fit {target.Name}. Ask for its type, or convert it in the query.");
        }

        if (target == typeof(BigInteger))
            return BigInteger.Parse(Convert.ToString(value, CultureInfo.InvariantCulture)!, CultureInfo.InvariantCulture);

        if (value is BigInteger big)
            value = target == typeof(double) || target == typeof(float) ? (double)big : (decimal)big;

        var converted = value switch
        {
            double number when target == typeof(decimal) => NumberConversion.To<double, decimal>(number),
            float number when target == typeof(decimal) => NumberConversion.To<float, decimal>(number),
            _ => Convert.ChangeType(value, target, CultureInfo.InvariantCulture),
        };
        if (converted is 0m or 0f)
            SmallNumbers.Kept(0, Convert.ToString(value, CultureInfo.InvariantCulture));

        var isWhole = target != typeof(double) && target != typeof(float) && target != typeof(decimal);
        return isWhole && value is double or float or decimal
            && Convert.ToDecimal(converted, CultureInfo.InvariantCulture) != Convert.ToDecimal(value, CultureInfo.InvariantCulture)
            ? throw new InvalidCastException(
                $"{Convert.ToString(value, CultureInfo.InvariantCulture)} is not an integer. "
                + $"Ask for double or decimal, or round in the query.")
            : converted;
    }

    private static bool IsNumber(Type type) =>
        type == typeof(BigInteger) || Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.Decimal;

    private static Type? ElementType(Type type) => type switch
    {
        { IsArray: true } => type.GetElementType(),
        { IsGenericType: true } when type.GetGenericArguments() is [var element] => element,
        _ => null,
    };

    private static object Array(List<object?> list, Type element, Type target)
    {
        var array = System.Array.CreateInstance(element, list.Count);
        for (var i = 0; i < list.Count; i++)
            array.SetValue(As(list[i], element), i);

        return target.IsInstanceOfType(array) ? array
            : target == typeof(List<>).MakeGenericType(element) ? Activator.CreateInstance(target, array)!
            : throw new InvalidCastException($"a list does not fit {target.Name}. Use an array or a List.");
    }
}
