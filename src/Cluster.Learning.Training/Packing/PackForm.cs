using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>Serializes values of one declared type.</summary>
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
        if (type == typeof(string))
            return new TextForm();
        if (type == typeof(BinSums[]))
            return new BinSumsForm();
        if (type.IsArray)
        {
            var element = type.GetElementType()!;
            return IsPlain(element) ? Make(typeof(PlainArrayForm<>), element) : new ArrayForm(element);
        }
        if (Nullable.GetUnderlyingType(type) is { } underlying)
            return new NullableForm(Of(underlying));
        if (IsPlain(type))
            return Make(typeof(PlainForm<>), type);
        if (CollectionForm.For(type) is { } collection)
            return collection;
        return new ObjectForm(type);
    }

    private static PackForm Make(Type form, Type argument) => (PackForm)Activator.CreateInstance(form.MakeGenericType(argument))!;

    // Whether the type is a non-nullable value type without references.
    private static bool IsPlain(Type type) =>
        type.IsValueType && Nullable.GetUnderlyingType(type) is null
        && !(bool)typeof(RuntimeHelpers).GetMethod(nameof(RuntimeHelpers.IsReferenceOrContainsReferences))!.MakeGenericMethod(type).Invoke(
            null, null)!;
}

internal sealed class TextForm : PackForm
{
    public override void Write(PackWriter writer, object? value)
    {
        writer.Write(value is not null);
        if (value is string text)
            WriteText(writer, text);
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
        if (value is not null)
            underlying.Write(writer, value);
    }

    public override object? Read(PackReader reader) => reader.Byte() == 0 ? null : underlying.Read(reader);
}

/// <summary>
/// Arrays of unmanaged values, of any rank. A repeated array is written only once, because many records share a row's features.
/// </summary>
internal sealed class PlainArrayForm<T> : PackForm
    where T : struct
{
    // Written instead of the rank.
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
        for (var dimension = 0; dimension < array.Rank; dimension++)
            writer.Write(array.GetLength(dimension));
        writer.Write(MemoryMarshal.AsBytes(Elements(array)));
    }

    public override object? Read(PackReader reader)
    {
        var rank = reader.Byte();
        if (rank == 0)
            return null;
        if (rank == Repeated)
            return reader.Arrays[MemoryMarshal.Read<int>(reader.Take(sizeof(int)))];
        var (lengths, bytes) = (new int[rank], (long)Unsafe.SizeOf<T>());
        for (var dimension = 0; dimension < rank; dimension++)
        {
            lengths[dimension] = MemoryMarshal.Read<int>(reader.Take(sizeof(int)));
            bytes = checked(bytes * lengths[dimension]);
        }
        var content = MemoryMarshal.Cast<byte, T>(reader.Take(bytes));
        var array = rank == 1 ? content.ToArray() : Array.CreateInstance(typeof(T), lengths);
        if (rank > 1)
            content.CopyTo(Elements(array));
        reader.Arrays.Add(array);
        return array;
    }

    private static Span<T> Elements(Array array) =>
        MemoryMarshal.CreateSpan(ref Unsafe.As<byte, T>(ref MemoryMarshal.GetArrayDataReference(array)), array.Length);
}

/// <summary>Arrays of anything else.</summary>
internal sealed class ArrayForm(Type element) : PackForm
{
    public override void Write(PackWriter writer, object? value)
    {
        writer.Write(value is not null);
        if (value is not Array array)
            return;
        writer.Write(array.Length);
        var form = Of(element);
        foreach (var item in array)
            form.Write(writer, item);
    }

    public override object? Read(PackReader reader)
    {
        if (reader.Byte() == 0)
            return null;
        var array = Array.CreateInstance(element, reader.Count());
        var form = Of(element);
        for (var i = 0; i < array.Length; i++)
            array.SetValue(form.Read(reader), i);
        return array;
    }
}

/// <summary>Lists, sets and dictionaries, written as arrays of their elements.</summary>
internal sealed class CollectionForm(Type element, Func<object, object> toArray, Func<object, object> fromArray) : PackForm
{
    private readonly PackForm _array = Of(element.MakeArrayType());

    /// <summary>The form of a collection, or null for another type.</summary>
    public static CollectionForm? For(Type type)
    {
        if (!type.IsGenericType)
            return null;
        var (definition, arguments) = (type.GetGenericTypeDefinition(), type.GetGenericArguments());
        var isSequence = definition == typeof(List<>) || definition == typeof(HashSet<>) || definition == typeof(ImmutableList<>);
        var element = definition == typeof(Dictionary<,>) ? typeof(KeyValuePair<,>).MakeGenericType(arguments)
            : isSequence ? arguments[0]
            : null;
        if (element is null)
            return null;
        var toArray = typeof(Enumerable).GetMethod(nameof(Enumerable.ToArray))!.MakeGenericMethod(element);
        var toList = definition == typeof(ImmutableList<>)
            ? typeof(ImmutableList).GetMethods()
                .Single(method => method.Name == nameof(ImmutableList.CreateRange) && method.GetParameters().Length == 1)
                .MakeGenericMethod(element)
            : null;
        return new CollectionForm(element, items => toArray.Invoke(null, [items])!, items =>
            toList?.Invoke(null, [items]) ?? Activator.CreateInstance(type, items)!);
    }

    public override void Write(PackWriter writer, object? value) => _array.Write(writer, value is null ? null : toArray(value));

    public override object? Read(PackReader reader) => _array.Read(reader) is { } items ? fromArray(items) : null;
}

/// <summary>Records and other objects, written as their fields, plus their type if it differs from the declared one.</summary>
internal sealed class ObjectForm(Type declared) : PackForm
{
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
        var mark = value is IProcessLocal ? Mark.Local
            : value is IKept && writer.Kept is not null ? Mark.Kept
            : type == declared ? Mark.Declared
            : Mark.Other;
        writer.Write((byte)mark);
        if (mark == Mark.Local)
            return;
        if (mark == Mark.Other)
            WriteType(writer, type);
        if (mark == Mark.Kept)
        {
            var number = writer.Kept!.Of(value);
            writer.Write(number);
            writer.Write(number >= writer.Known);
            if (number < writer.Known)
                return;
        }
        foreach (var field in writer.Packer.FieldsOf(type))
            Of(field.FieldType).Write(writer, field.GetValue(value));
    }

    public override object? Read(PackReader reader)
    {
        var mark = (Mark)reader.Byte();
        if (mark == Mark.Null)
            return null;
        var type = mark == Mark.Other ? ReadType(reader) : declared;
        if (!declared.IsAssignableFrom(type))
            throw new InvalidDataException($"The packed data has a {type} instead of a {declared}.");
        if (mark == Mark.Local)
            return reader.Local(type);
        if (mark != Mark.Kept)
            return ReadFields(reader, type);
        var number = MemoryMarshal.Read<int>(reader.Take(sizeof(int)));
        if (reader.Byte() != 0)
            reader.Kept[number] = ReadFields(reader, type);
        return reader.Kept.TryGetValue(number, out var kept) ? kept : throw new NotKeptException();
    }

    private static object ReadFields(PackReader reader, Type type)
    {
        var fields = reader.Packer.FieldsOf(type);
        var value = RuntimeHelpers.GetUninitializedObject(type);
        foreach (var field in fields)
            field.SetValue(value, Of(field.FieldType).Read(reader));
        return value;
    }

    // A generic type is written as its definition and its arguments, all of which must be packable types.
    private static void WriteType(PackWriter writer, Type type)
    {
        var arguments = type.GetGenericArguments();
        WriteText(writer, (type.IsGenericType ? type.GetGenericTypeDefinition() : type).FullName!);
        writer.Write((byte)arguments.Length);
        foreach (var argument in arguments)
            WriteType(writer, argument);
    }

    private static Type ReadType(PackReader reader)
    {
        var name = reader.Text();
        var arguments = new Type[reader.Byte()];
        for (var i = 0; i < arguments.Length; i++)
            arguments[i] = ReadType(reader);
        var type = reader.Packer.Find(name);
        return arguments.Length == 0 ? type : type.MakeGenericType(arguments);
    }
}
