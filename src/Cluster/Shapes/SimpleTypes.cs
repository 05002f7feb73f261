using System.Collections.Frozen;
using System.Globalization;
using System.Numerics;
using System.Reflection;
using Cluster.Data.Pipelines;
using Orleans.Serialization;

namespace Cluster.Shapes;

/// <summary>
/// Scalar types, such as numbers, strings and dates. Their values can be read and formatted without any application type, and numbers can
/// be converted.
/// </summary>
internal static class SimpleTypes
{
    private static readonly MethodInfo Converter = typeof(SimpleTypes).GetMethod(
        nameof(ConvertExactly), BindingFlags.NonPublic | BindingFlags.Static)!;

    private static readonly FrozenDictionary<ValueKind, SimpleType> ByKind = new Dictionary<ValueKind, SimpleType>
    {
        [ValueKind.Boolean] = SimpleType.Of<bool>(value => value ? "true" : "false"),
        [ValueKind.Char] = SimpleType.Of<char>(),
        [ValueKind.String] = SimpleType.Of<string>(),
        [ValueKind.Bytes] = SimpleType.Of<byte[]>(_ => null),
        [ValueKind.Guid] = SimpleType.Of<Guid>(),
        [ValueKind.DateTime] = SimpleType.Of<DateTime>(value => value.ToString("O", CultureInfo.InvariantCulture)),
        [ValueKind.DateTimeOffset] = SimpleType.Of<DateTimeOffset>(value => value.ToString("O", CultureInfo.InvariantCulture)),
        [ValueKind.DateOnly] = SimpleType.Of<DateOnly>(value => value.ToString("O", CultureInfo.InvariantCulture)),
        [ValueKind.TimeOnly] = SimpleType.Of<TimeOnly>(value => value.ToString("O", CultureInfo.InvariantCulture)),
        [ValueKind.TimeSpan] = SimpleType.Of<TimeSpan>(),
        [ValueKind.Uri] = SimpleType.Of<Uri>(value => value.OriginalString),
        [ValueKind.Version] = SimpleType.Of<Version>(),
        [ValueKind.SByte] = SimpleType.Of<sbyte>(),
        [ValueKind.Int16] = SimpleType.Of<short>(),
        [ValueKind.Int32] = SimpleType.Of<int>(),
        [ValueKind.Int64] = SimpleType.Of<long>(),
        [ValueKind.Int128] = SimpleType.Of<Int128>(),
        [ValueKind.Byte] = SimpleType.Of<byte>(),
        [ValueKind.UInt16] = SimpleType.Of<ushort>(),
        [ValueKind.UInt32] = SimpleType.Of<uint>(),
        [ValueKind.UInt64] = SimpleType.Of<ulong>(),
        [ValueKind.UInt128] = SimpleType.Of<UInt128>(),
        [ValueKind.Half] = SimpleType.Of<Half>(),
        [ValueKind.Single] = SimpleType.Of<float>(),
        [ValueKind.Double] = SimpleType.Of<double>(),
        [ValueKind.Decimal] = SimpleType.Of<decimal>(),
    }.ToFrozenDictionary();

    private static readonly FrozenDictionary<Type, ValueKind> ByType = ByKind.ToFrozenDictionary(
        simple => simple.Value.Type, simple => simple.Key);

    /// <summary>Returns the kind of a simple type or of an enum's underlying type, and otherwise <see cref="ValueKind.Other"/>.</summary>
    public static ValueKind KindOf(Type type) => ByType.GetValueOrDefault(type.IsEnum ? type.GetEnumUnderlyingType() : type);

    public static bool IsSimple(ValueKind kind) => ByKind.ContainsKey(kind);

    public static bool IsNumber(ValueKind kind) => kind >= ValueKind.SByte;

    public static string NameOf(ValueKind kind) => ByKind.TryGetValue(kind, out var simple) ? simple.Type.Name : kind.ToString();

    public static object? Read(ValueKind kind, Serializer serializer, ReadOnlySpan<byte> value) => ByKind[kind].Read(serializer, value);

    /// <summary>Formats a value with the invariant culture. Returns null for a byte array or a null value.</summary>
    public static string? TextOf(ValueKind kind, Serializer serializer, ReadOnlySpan<byte> value) => ByKind[kind].Text(serializer, value);

    /// <summary>
    /// Returns whether Orleans reads a member of one kind as another without changing its value. Orleans converts among signed integers and
    /// among unsigned integers, failing on overflow, and widens floating-point numbers.
    /// </summary>
    public static bool IsReadExactly(ValueKind stored, ValueKind own) => stored == own || (stored, own) switch
    {
        ( >= ValueKind.SByte and <= ValueKind.Int128, >= ValueKind.SByte and <= ValueKind.Int128) => true,
        ( >= ValueKind.Byte and <= ValueKind.UInt128, >= ValueKind.Byte and <= ValueKind.UInt128) => true,
        ( >= ValueKind.Half and <= ValueKind.Double, >= ValueKind.Half and <= ValueKind.Double) => stored < own,
        _ => false,
    };

    /// <summary>Reads a number as another numeric type.</summary>
    /// <exception cref="OverflowException">The target type cannot represent the number exactly.</exception>
    public static T ConvertNumber<T>(ValueKind stored, Serializer serializer, ReadOnlySpan<byte> value)
    {
        var wanted = Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T);
        var number = wanted.IsEnum ? wanted.GetEnumUnderlyingType() : wanted;
        var converted = Converter.MakeGenericMethod(
            ByKind[stored].Type, number).Invoke(null, BindingFlags.DoNotWrapExceptions, null, [Read(stored, serializer, value)], null)!;
        return (T)(wanted.IsEnum ? Enum.ToObject(wanted, converted) : converted);
    }

    private static TTo ConvertExactly<TFrom, TTo>(TFrom number)
        where TFrom : INumber<TFrom>
        where TTo : INumber<TTo>
    {
        var converted = NumberConversion.To<TFrom, TTo>(number);
        return NumberConversion.To<TTo, TFrom>(converted).Equals(number)
            ? converted
            : throw new OverflowException($"{typeof(TTo).Name} cannot represent {number.ToString(null, CultureInfo.InvariantCulture)}.");
    }

    private abstract class SimpleType(Type type)
    {
        public Type Type => type;

        public static SimpleType Of<T>(Func<T, string?>? text = null) =>
            new SimpleType<T>(text ?? (value => Convert.ToString(value, CultureInfo.InvariantCulture)));

        public abstract object? Read(Serializer serializer, ReadOnlySpan<byte> value);

        public abstract string? Text(Serializer serializer, ReadOnlySpan<byte> value);
    }

    private sealed class SimpleType<T>(Func<T, string?> text) : SimpleType(typeof(T))
    {
        public override object? Read(Serializer serializer, ReadOnlySpan<byte> value) => serializer.Deserialize<T>(value);

        public override string? Text(Serializer serializer, ReadOnlySpan<byte> value) =>
            serializer.Deserialize<T>(value) is { } read ? text(read) : null;
    }
}
