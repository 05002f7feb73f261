using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using Cluster.Shapes;

namespace Cluster.Data.Pipelines;

/// <summary>
/// A job's codecs, created on first use. Key codecs preserve order and give equal values equal bytes; row codecs preserve values exactly.
/// No types are cached outside the set, so that a job's assembly can be unloaded. Not thread-safe.
/// </summary>
internal sealed class CodecSet(bool forKeys)
{
    private const ulong SignOfLong = 0x8000_0000_0000_0000;
    private readonly Dictionary<Type, object?> _codecs = [];
    private readonly Dictionary<TypeShape, object> _laidOut = new(ReferenceEqualityComparer.Instance);

    /// <summary>Whether every <see cref="DateTime"/> is written as if its kind were unspecified.</summary>
    public bool IgnoresKinds { get; init; }

    public bool FollowsEquals { get; init; }

    /// <summary>
    /// A key codec that agrees with <c>Equals</c>: it ignores the kinds of times, which it reads as UTC, and rejects types with their own
    /// equality. Groups, counts and window joins cannot use it, because their stored keys include the kind.
    /// </summary>
    public static Codec<T> ForEquality<T>(TypeShape? layout = null) => new CodecSet(forKeys: true) { FollowsEquals = true }.Get<T>(layout);

    /// <summary>The codec of a collection whose items have a given codec.</summary>
    public static object CollectionOf(Type type, Type item, object codec) =>
        new CodecSet(forKeys: false) { _codecs = { [item] = codec } }.Get(type);

    public Codec<T> Get<T>() => (Codec<T>)Get(typeof(T));

    /// <summary>The codec that writes a type in the layout of an earlier build, if there is one.</summary>
    public Codec<T> Get<T>(TypeShape? layout) => layout is null
        ? Get<T>()
        : (Codec<T>)(_laidOut.GetValueOrDefault(layout) ?? (_laidOut[layout] = new LayoutCodecs(this, layout).Get(typeof(T), 0)));

    /// <summary>A codec whose first byte is never 0.</summary>
    public Codec<T> GetMarked<T>(TypeShape? layout) =>
        layout is null ? new MarkedCodec<T>(Get<T>()) : new LayoutCodecs(this, layout).Marked<T>(0);

    /// <summary>The codec of values that are a whole key by themselves.</summary>
    public Codec<T> GetWhole<T>(TypeShape? layout) => typeof(T) == typeof(string) ? (Codec<T>)(object)new WholeTextCodec() : Get<T>(layout);

    /// <exception cref="CannotTravelException">Values of the type cannot be sent.</exception>
    public object Get(Type type)
    {
        if (_codecs.TryGetValue(type, out var codec))
            return codec ?? Activator.CreateInstance(typeof(DeferredCodec<>).MakeGenericType(type), this)!;

        _codecs.Add(type, null);
        try
        {
            return _codecs[type] = Leaf(type) ?? Composed(type);
        }
        catch
        {
            _codecs.Remove(type);
            throw;
        }
    }

    private object? Leaf(Type type) => Type.GetTypeCode(type) switch
    {
        _ when type.IsEnum => null,
        TypeCode.Boolean => new WordCodec<bool>(1, value => value ? 1UL : 0, word => word != 0),
        TypeCode.Byte => new IntegerCodec<byte>(),
        TypeCode.SByte => new IntegerCodec<sbyte>(),
        TypeCode.Int16 => new IntegerCodec<short>(),
        TypeCode.UInt16 => new IntegerCodec<ushort>(),
        TypeCode.Char => new IntegerCodec<char>(),
        TypeCode.Int32 => new IntegerCodec<int>(),
        TypeCode.UInt32 => new IntegerCodec<uint>(),
        TypeCode.Int64 => new IntegerCodec<long>(),
        TypeCode.UInt64 => new IntegerCodec<ulong>(),
        TypeCode.Single => new WordCodec<float>(8, value => Sortable(value), word => (float)Unsortable(word)),
        TypeCode.Double => new WordCodec<double>(8, Sortable, Unsortable),
        TypeCode.Decimal => forKeys ? new DecimalKeyCodec() : new DecimalCodec(),
        TypeCode.String => forKeys ? new TextKeyCodec() : new TextCodec(),
        TypeCode.DateTime when FollowsEquals =>
            new WordCodec<DateTime>(8, value => (ulong)value.Ticks, word => new DateTime((long)word, DateTimeKind.Utc)),

        // Ticks need 62 bits, the kind two.
        TypeCode.DateTime when IgnoresKinds =>
            new WordCodec<DateTime>(8, value => (ulong)value.Ticks << 2, word => new DateTime((long)(word >> 2), DateTimeKind.Unspecified)),
        TypeCode.DateTime => new WordCodec<DateTime>(
            8, value => ((ulong)value.Ticks << 2) | (ulong)value.Kind, word => new DateTime((long)(word >> 2), (DateTimeKind)(word & 3))),
        _ => null,
    };

    private object Composed(Type type)
    {
        if (type == typeof(DateTimeOffset))
        {
            // Values are equal if they denote the same instant, regardless of offset.
            return forKeys
                ? new WordCodec<DateTimeOffset>(8, value => (ulong)value.UtcTicks, word => new DateTimeOffset((long)word, TimeSpan.Zero))
                : new ConvertedCodec<DateTimeOffset, (long Ticks, short Minutes)>(
                    Get<(long, short)>(),
                    value => (value.Ticks, (short)value.TotalOffsetMinutes),
                    parts => new DateTimeOffset(parts.Ticks, TimeSpan.FromMinutes(parts.Minutes)));
        }

        if (type == typeof(DateOnly))
            return new ConvertedCodec<DateOnly, int>(Get<int>(), value => value.DayNumber, DateOnly.FromDayNumber);

        if (type == typeof(TimeOnly))
            return new ConvertedCodec<TimeOnly, long>(Get<long>(), value => value.Ticks, ticks => new TimeOnly(ticks));

        if (type == typeof(TimeSpan))
            return new ConvertedCodec<TimeSpan, long>(Get<long>(), value => value.Ticks, ticks => new TimeSpan(ticks));

        if (type == typeof(Guid))
            return new GuidCodec();

        if (type == typeof(CultureInfo))
            return new ConvertedCodec<CultureInfo?, string?>(Get<string?>(), NameOf, name => name is null ? null : new(name, false));

        if (type.IsEnum)
            return Make(nameof(OfEnum), type, type.GetEnumUnderlyingType());

        if (Nullable.GetUnderlyingType(type) is { } value)
            return Make(nameof(OfNullable), value);

        if (type == typeof(object))
            throw new CannotTravelException(type, "the type object does not describe its contents. Use the type of the value.");

        if (FollowsEquals && type.GetMethods().Any(IsCustomEquals))
        {
            throw new CannotTravelException(
                type, "it has its own Equals, but keys are compared by their properties. Select the values to compare, such as a tuple.");
        }

        return Collection(type) ?? RecordCodecs.Create(this, type, forKeys);
    }

    private static string? NameOf(CultureInfo? culture) =>
        culture is null || Cultures.Describe(culture) == Cultures.Describe(CultureInfo.GetCultureInfo(culture.Name))
            ? culture?.Name
            : throw new CannotTravelException(
                typeof(CultureInfo), "its formats were edited, and only its name can be sent. Use CultureInfo.GetCultureInfo(name).");

    private static bool IsCustomEquals(MethodInfo method) => method is { Name: nameof(Equals), IsStatic: false, DeclaringType: { } type }
        && type.Assembly != typeof(object).Assembly
        && !method.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false) && !type.IsDefined(typeof(CompilerGeneratedAttribute));

    private object? Collection(Type type)
    {
        if (type.IsArray)
        {
            return type.IsSZArray
                ? Values(type, nameof(OfArray), type.GetElementType()!)
                : throw new CannotTravelException(type, "arrays of several dimensions cannot be sent. Use arrays of arrays.");
        }

        if (!type.IsGenericType)
            return null;

        var arguments = type.GetGenericArguments();
        var definition = type.GetGenericTypeDefinition();
        return definition switch
        {
            _ when definition == typeof(List<>) => Values(type, nameof(OfList), arguments),
            _ when definition == typeof(IEnumerable<>) || definition == typeof(IReadOnlyCollection<>)
                || definition == typeof(IReadOnlyList<>)
                || definition == typeof(ICollection<>) || definition == typeof(IList<>) =>
                    Values(type, nameof(OfSequence), [type, .. arguments]),
            _ when definition == typeof(HashSet<>) || definition == typeof(ISet<>) || definition == typeof(IReadOnlySet<>) =>
                Values(type, nameof(OfSet), [type, .. arguments]),
            _ when definition == typeof(Dictionary<,>) || definition == typeof(IDictionary<,>)
                || definition == typeof(IReadOnlyDictionary<,>) =>
                Values(type, nameof(OfDictionary), [type, .. arguments]),
            _ => null,
        };
    }

    /// <summary>Two collections with the same items are not equal in .NET, so none can be a key.</summary>
    private object Values(Type type, string method, params Type[] arguments) => forKeys
        ? throw new CannotTravelException(
            type, "a collection cannot be a key, since two of them are never equal. Use a record, a tuple, or text.")
        : Make(method, arguments);

    private object Make(string method, params Type[] arguments) =>
        GetType().GetMethod(method, BindingFlags.Instance | BindingFlags.NonPublic)!.MakeGenericMethod(arguments)
            .Invoke(this, BindingFlags.DoNotWrapExceptions, null, null, null)!;

    private ConvertedCodec<T, TNumber> OfEnum<T, TNumber>()
        where T : struct, Enum => new(Get<TNumber>(), value => (TNumber)(object)value, number => (T)(object)number!);

    private NullableCodec<T> OfNullable<T>()
        where T : struct => new(Get<T>());

    private SequenceCodec<T[], T> OfArray<T>() => new(Get<T>(), items => items);

    private SequenceCodec<List<T>, T> OfList<T>() => new(Get<T>(), items => [.. items]);

    private SequenceCodec<TSequence, T> OfSequence<TSequence, T>()
        where TSequence : class, IEnumerable<T> => new(
            Get<T>(), items => (TSequence)(object)items,
            typeof(TSequence).IsAssignableFrom(typeof(HashSet<T>)) ? OfSet<TSequence, T>() : null);

    private LookupCodec<TSet, T, T> OfSet<TSet, T>()
        where TSet : class, IEnumerable<T> =>
            new(Get<T>(), (items, comparer) => (TSet)(object)new HashSet<T>(items, comparer));

    private LookupCodec<TDictionary, KeyValuePair<TKey, TValue>, TKey> OfDictionary<TDictionary, TKey, TValue>()
        where TDictionary : class, IEnumerable<KeyValuePair<TKey, TValue>>
        where TKey : notnull => new(
            Get<KeyValuePair<TKey, TValue>>(), (items, comparer) => (TDictionary)(object)new Dictionary<TKey, TValue>(items, comparer));

    /// <summary>Bits that sort as the numbers do, NaN first. In keys 0 and -0 are the same, as they are equal.</summary>
    private ulong Sortable(double value)
    {
        if (double.IsNaN(value))
            return 0;

        var bits = BitConverter.DoubleToUInt64Bits(forKeys && value == 0 ? 0 : value);
        return bits >= SignOfLong ? ~bits : bits | SignOfLong;
    }

    private static double Unsortable(ulong word) =>
        word == 0 ? double.NaN : BitConverter.UInt64BitsToDouble(word >= SignOfLong ? word ^ SignOfLong : ~word);
}

/// <summary>Encodes GUIDs so that their bytes sort in .NET's comparison order.</summary>
internal sealed class GuidCodec : Codec<Guid>
{
    private const int Bytes = 16;

    public override void Write(RowWriter to, Guid value)
    {
        Span<byte> bytes = stackalloc byte[Bytes];
        value.TryWriteBytes(bytes, bigEndian: true, out _);
        to.Write(bytes);
    }

    public override Guid Read(RowReader from) => new(from.Read(Bytes), bigEndian: true);
}

/// <summary>Encodes decimals in rows. Preserves the scale, so 1.50 stays 1.50.</summary>
internal sealed class DecimalCodec : Codec<decimal>
{
    public override void Write(RowWriter to, decimal value)
    {
        Span<int> bits = stackalloc int[4];
        decimal.GetBits(value, bits);
        foreach (var part in bits)
            to.WriteWord((uint)part, sizeof(int));
    }

    public override decimal Read(RowReader from)
    {
        Span<int> bits = stackalloc int[4];
        foreach (ref var part in bits)
            part = (int)(uint)from.ReadWord(sizeof(int));

        return new decimal(bits);
    }
}
