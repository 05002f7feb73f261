using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>
/// Turns the plain data of a training (passes, their results, models, tables) into bytes and back, field by field. Arrays of numbers are copied as they lie in memory.
/// </summary>
/// <remarks>
/// Only the version that wrote the bytes reads them: they live no longer than a training or a client's model. Only types of trainings are made, and no code of theirs runs.
/// </remarks>
internal static class Pack
{
    private static readonly Guid Version = new(SHA256.HashData(
        [.. typeof(Pack).Module.ModuleVersionId.ToByteArray(), .. typeof(CsvDialect).Module.ModuleVersionId.ToByteArray()]).AsSpan(0, 16));

    /// <summary>The bytes of a value.</summary>
    /// <param name="value">The value.</param>
    /// <param name="kept">Numbers the <see cref="IKept"/> objects of several messages to one reader; null to write them as others.</param>
    /// <param name="known">How many of them the reader has: their content is left out.</param>
    public static byte[] ToBytes<T>(T value, KeptNumbers? kept = null, int known = 0)
        where T : notnull
    {
        var stream = new MemoryStream();
        using var writer = new PackWriter(stream, kept, known);
        writer.Write(Version.ToByteArray());
        PackForm.Of(typeof(T)).Write(writer, value);
        return stream.ToArray();
    }

    /// <summary>The value of some bytes.</summary>
    /// <param name="bytes">What <see cref="ToBytes"/> gave for a value of the same declared type.</param>
    /// <param name="local">Gives the objects of this process that stand for <see cref="IProcessLocal"/> ones. By default new ones.</param>
    /// <param name="kept">The <see cref="IKept"/> objects that earlier messages brought, by number. New ones are added.</param>
    /// <exception cref="OtherVersionException">Another version of this program wrote the bytes.</exception>
    /// <exception cref="NotKeptException">The bytes refer to an object that is not in <paramref name="kept"/>.</exception>
    /// <exception cref="InvalidDataException">They are damaged.</exception>
    public static T FromBytes<T>(byte[] bytes, Func<Type, object>? local = null, Dictionary<int, object>? kept = null)
        where T : notnull
    {
        if (bytes.Length < 16 || new Guid(bytes.AsSpan(0, 16)) != Version) throw new OtherVersionException();
        var reader = new PackReader(bytes, 16, local ?? (type => Activator.CreateInstance(type)!), kept ?? []);
        return (T)PackForm.Of(typeof(T)).Read(reader)!;
    }
}

/// <summary>An object that is not sent to other processes: each has one of its own, which it fills as it goes.</summary>
internal interface IProcessLocal;

/// <summary>An object that many messages of a training refer to, and that does not change. Each reader gets its content once.</summary>
internal interface IKept;

/// <summary>The numbers of a training's <see cref="IKept"/> objects, in the order in which they were first sent.</summary>
internal sealed class KeptNumbers
{
    private readonly Dictionary<object, int> _numbers = new(ReferenceEqualityComparer.Instance);

    /// <summary>How many objects have a number.</summary>
    public int Count => _numbers.Count;

    /// <summary>The number of an object, a new one if it has none.</summary>
    public int Of(object kept)
    {
        if (_numbers.TryGetValue(kept, out var number)) return number;
        _numbers.Add(kept, _numbers.Count);
        return _numbers.Count - 1;
    }
}

/// <summary>Thrown when some bytes refer to an object that their reader does not have.</summary>
internal sealed class NotKeptException() : Exception("An earlier message was lost.");

/// <summary>Thrown when another version of this program packed some bytes.</summary>
internal sealed class OtherVersionException() : Exception("Another version of the silos made this.");

/// <summary>Bytes that are being packed.</summary>
internal sealed class PackWriter(Stream stream, KeptNumbers? kept, int known) : BinaryWriter(stream)
{
    private readonly Dictionary<object, int> _arrays = new(ReferenceEqualityComparer.Instance);

    public KeptNumbers? Kept => kept;

    /// <summary>How many kept objects the reader has.</summary>
    public int Known => known;

    /// <summary>The number of an array that was written before; null for a new one, which gets the next number.</summary>
    public int? Repeated(Array array) => _arrays.TryAdd(array, _arrays.Count) ? null : _arrays[array];
}

/// <summary>Bytes that are being unpacked.</summary>
internal sealed class PackReader(byte[] bytes, int position, Func<Type, object> local, Dictionary<int, object> kept)
{
    private int _position = position;

    /// <summary>The arrays that were read so far, for those that come again.</summary>
    public List<Array> Arrays { get; } = [];

    /// <summary>The kept objects by number.</summary>
    public Dictionary<int, object> Kept { get; } = kept;

    /// <summary>The object of this process for an <see cref="IProcessLocal"/> type.</summary>
    public object Local(Type type) => local(type);

    /// <summary>The next bytes.</summary>
    public ReadOnlySpan<byte> Take(long length)
    {
        if (length < 0 || length > bytes.Length - _position) throw new InvalidDataException("The packed data end too early.");
        var taken = bytes.AsSpan(_position, (int)length);
        _position += (int)length;
        return taken;
    }

    public byte Byte() => Take(1)[0];

    /// <summary>A number of elements, each of which takes at least a byte.</summary>
    public int Count()
    {
        var count = MemoryMarshal.Read<int>(Take(sizeof(int)));
        return count >= 0 && count <= bytes.Length - _position ? count : throw new InvalidDataException("The packed data are damaged.");
    }

    public string Text() => System.Text.Encoding.UTF8.GetString(Take(Count()));
}

/// <summary>How values of a declared type are written.</summary>
internal abstract class PackForm
{
    private static readonly ConcurrentDictionary<Type, PackForm> Known = [];

    /// <summary>The form of a declared type.</summary>
    public static PackForm Of(Type type) => Known.GetOrAdd(type, Create);

    public abstract void Write(PackWriter writer, object? value);

    public abstract object? Read(PackReader reader);

    protected static void WriteText(PackWriter writer, string text)
    {
        var bytes = System.Text.Encoding.UTF8.GetBytes(text);
        writer.Write(bytes.Length);
        writer.Write(bytes);
    }

    private static PackForm Create(Type type)
    {
        if (type == typeof(string)) return new TextForm();
        if (type.IsArray)
        {
            var element = type.GetElementType()!;
            return IsPlain(element) ? Make(typeof(PlainArrayForm<>), element) : new ArrayForm(element);
        }
        if (Nullable.GetUnderlyingType(type) is { } underlying) return new NullableForm(Of(underlying));
        if (IsPlain(type)) return Make(typeof(PlainForm<>), type);
        if (CollectionForm.For(type) is { } collection) return collection;
        return new ObjectForm(type);
    }

    private static PackForm Make(Type form, Type argument) => (PackForm)Activator.CreateInstance(form.MakeGenericType(argument))!;

    // Whether values are bytes without references.
    private static bool IsPlain(Type type) =>
        type.IsValueType && Nullable.GetUnderlyingType(type) is null
        && !(bool)typeof(RuntimeHelpers).GetMethod(nameof(RuntimeHelpers.IsReferenceOrContainsReferences))!.MakeGenericMethod(type).Invoke(null, null)!;
}

internal sealed class TextForm : PackForm
{
    public override void Write(PackWriter writer, object? value)
    {
        writer.Write(value is not null);
        if (value is string text) WriteText(writer, text);
    }

    public override object? Read(PackReader reader) => reader.Byte() == 0 ? null : reader.Text();
}

internal sealed class PlainForm<T> : PackForm
    where T : struct
{
    public override void Write(PackWriter writer, object? value)
    {
        var plain = (T)value!;
        writer.Write(MemoryMarshal.AsBytes(new Span<T>(ref plain)));
    }

    public override object Read(PackReader reader) => MemoryMarshal.Read<T>(reader.Take(Unsafe.SizeOf<T>()));
}

internal sealed class NullableForm(PackForm underlying) : PackForm
{
    public override void Write(PackWriter writer, object? value)
    {
        writer.Write(value is not null);
        if (value is not null) underlying.Write(writer, value);
    }

    public override object? Read(PackReader reader) => reader.Byte() == 0 ? null : underlying.Read(reader);
}

/// <summary>Arrays of numbers and the like, of any rank. The features of a row are part of many records: an array that comes again is written once.</summary>
internal sealed class PlainArrayForm<T> : PackForm
    where T : struct
{
    // In the place of a rank.
    private const byte Repeated = byte.MaxValue;

    public override void Write(PackWriter writer, object? value)
    {
        if (value is not Array array)
        {
            writer.Write((byte)0);
            return;
        }
        if (writer.Repeated(array) is { } number)
        {
            writer.Write(Repeated);
            writer.Write(number);
            return;
        }
        writer.Write((byte)array.Rank);
        for (var dimension = 0; dimension < array.Rank; dimension++) writer.Write(array.GetLength(dimension));
        writer.Write(MemoryMarshal.AsBytes(Elements(array)));
    }

    public override object? Read(PackReader reader)
    {
        var rank = reader.Byte();
        if (rank == 0) return null;
        if (rank == Repeated) return reader.Arrays[MemoryMarshal.Read<int>(reader.Take(sizeof(int)))];
        var (lengths, bytes) = (new int[rank], (long)Unsafe.SizeOf<T>());
        for (var dimension = 0; dimension < rank; dimension++)
        {
            lengths[dimension] = MemoryMarshal.Read<int>(reader.Take(sizeof(int)));
            bytes = checked(bytes * lengths[dimension]);
        }
        var content = MemoryMarshal.Cast<byte, T>(reader.Take(bytes));
        var array = rank == 1 ? content.ToArray() : Array.CreateInstance(typeof(T), lengths);
        if (rank > 1) content.CopyTo(Elements(array));
        reader.Arrays.Add(array);
        return array;
    }

    private static Span<T> Elements(Array array) => MemoryMarshal.CreateSpan(ref Unsafe.As<byte, T>(ref MemoryMarshal.GetArrayDataReference(array)), array.Length);
}

/// <summary>Arrays of anything else.</summary>
internal sealed class ArrayForm(Type element) : PackForm
{
    public override void Write(PackWriter writer, object? value)
    {
        writer.Write(value is not null);
        if (value is not Array array) return;
        writer.Write(array.Length);
        var form = Of(element);
        foreach (var item in array) form.Write(writer, item);
    }

    public override object? Read(PackReader reader)
    {
        if (reader.Byte() == 0) return null;
        var array = Array.CreateInstance(element, reader.Count());
        var form = Of(element);
        for (var i = 0; i < array.Length; i++) array.SetValue(form.Read(reader), i);
        return array;
    }
}

/// <summary>Lists, sets and dictionaries: the array of what is in them.</summary>
internal sealed class CollectionForm(Type element, Func<object, object> toArray, Func<object, object> fromArray) : PackForm
{
    private readonly PackForm _array = Of(element.MakeArrayType());

    /// <summary>The form of a collection, or null for another type.</summary>
    public static CollectionForm? For(Type type)
    {
        if (!type.IsGenericType) return null;
        var (definition, arguments) = (type.GetGenericTypeDefinition(), type.GetGenericArguments());
        var element = definition == typeof(Dictionary<,>) ? typeof(KeyValuePair<,>).MakeGenericType(arguments)
            : definition == typeof(List<>) || definition == typeof(HashSet<>) || definition == typeof(ImmutableList<>) ? arguments[0]
            : null;
        if (element is null) return null;
        var toArray = typeof(Enumerable).GetMethod(nameof(Enumerable.ToArray))!.MakeGenericMethod(element);
        var toList = definition == typeof(ImmutableList<>)
            ? typeof(ImmutableList).GetMethods().Single(method => method.Name == nameof(ImmutableList.CreateRange) && method.GetParameters().Length == 1).MakeGenericMethod(element)
            : null;
        return new CollectionForm(element, items => toArray.Invoke(null, [items])!, items => toList?.Invoke(null, [items]) ?? Activator.CreateInstance(type, items)!);
    }

    public override void Write(PackWriter writer, object? value) => _array.Write(writer, value is null ? null : toArray(value));

    public override object? Read(PackReader reader) => _array.Read(reader) is { } items ? fromArray(items) : null;
}

/// <summary>Records and other objects of trainings: their fields, and their type where it is not the declared one.</summary>
internal sealed class ObjectForm(Type declared) : PackForm
{
    private static readonly ConcurrentDictionary<Type, FieldInfo[]> KnownFields = [];
    private static readonly Assembly Formats = typeof(CsvDialect).Assembly;
    private static readonly string[] Namespaces = [typeof(ObjectForm).Namespace!, "Cluster.Learning.Running", "Cluster.Silo.Files"];

    private enum Mark : byte
    {
        Null,
        Declared,
        Other,
        Local,
        Kept,
    }

    public override void Write(PackWriter writer, object? value)
    {
        if (value is null)
        {
            writer.Write((byte)Mark.Null);
            return;
        }

        var type = value.GetType();
        var mark = value is IProcessLocal ? Mark.Local : value is IKept && writer.Kept is not null ? Mark.Kept : type == declared ? Mark.Declared : Mark.Other;
        writer.Write((byte)mark);
        if (mark == Mark.Local) return;
        if (mark == Mark.Other) WriteType(writer, type);
        if (mark == Mark.Kept)
        {
            var number = writer.Kept!.Of(value);
            writer.Write(number);
            writer.Write(number >= writer.Known);
            if (number < writer.Known) return;
        }
        foreach (var field in Fields(type)) Of(field.FieldType).Write(writer, field.GetValue(value));
    }

    public override object? Read(PackReader reader)
    {
        var mark = (Mark)reader.Byte();
        if (mark == Mark.Null) return null;
        var type = mark == Mark.Other ? ReadType(reader) : declared;
        if (!declared.IsAssignableFrom(type)) throw new InvalidDataException($"The packed data have a {type} in the place of a {declared}.");
        if (mark == Mark.Local) return reader.Local(type);
        if (mark != Mark.Kept) return ReadFields(reader, type);
        var number = MemoryMarshal.Read<int>(reader.Take(sizeof(int)));
        if (reader.Byte() != 0) reader.Kept[number] = ReadFields(reader, type);
        return reader.Kept.TryGetValue(number, out var kept) ? kept : throw new NotKeptException();
    }

    private static object ReadFields(PackReader reader, Type type)
    {
        var fields = Fields(type);
        var value = RuntimeHelpers.GetUninitializedObject(type);
        foreach (var field in fields) field.SetValue(value, Of(field.FieldType).Read(reader));
        return value;
    }

    private static FieldInfo[] Fields(Type type) => KnownFields.GetOrAdd(type, static type =>
    {
        if (!IsAllowed(type)) throw new NotSupportedException($"{type} is no plain data of a training and cannot be packed.");
        var fields = new List<FieldInfo>();
        for (var part = type; part is not null && part != typeof(object) && part != typeof(ValueType); part = part.BaseType)
            fields.AddRange(part.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly));
        return [.. fields];
    });

    private static bool IsAllowed(Type type) =>
        type.Assembly == Formats
        || (type.Assembly == typeof(ObjectForm).Assembly && Namespaces.Contains(type.Namespace))
        || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(KeyValuePair<,>));

    // A generic type is its definition and its arguments, all of them types of trainings.
    private static void WriteType(PackWriter writer, Type type)
    {
        var arguments = type.GetGenericArguments();
        WriteText(writer, (type.IsGenericType ? type.GetGenericTypeDefinition() : type).FullName!);
        writer.Write((byte)arguments.Length);
        foreach (var argument in arguments) WriteType(writer, argument);
    }

    private static Type ReadType(PackReader reader)
    {
        var name = reader.Text();
        var arguments = new Type[reader.Byte()];
        for (var i = 0; i < arguments.Length; i++) arguments[i] = ReadType(reader);
        var type = typeof(ObjectForm).Assembly.GetType(name) ?? Formats.GetType(name);
        if (type is null || !IsAllowed(type)) throw new InvalidDataException($"The packed data name a type that is none of a training: {name}.");
        return arguments.Length == 0 ? type : type.MakeGenericType(arguments);
    }
}
