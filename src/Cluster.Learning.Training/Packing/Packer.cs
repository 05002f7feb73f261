using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>
/// Serializes the plain data of a training (passes, their results, models, tables) field by field. Numeric arrays are copied as raw memory.
/// </summary>
/// <remarks>
/// Only the build that wrote the bytes can read them, as they do not outlive a training or a client's model. Deserialization creates only
/// training types, and runs none of their code.
/// </remarks>
/// <param name="host">The assembly that runs the trainings.</param>
/// <param name="hostNamespaces">Its namespaces whose types may be packed.</param>
internal sealed class Packer(Assembly host, params string[] hostNamespaces)
{
    private const int MaxSpareBytes = 8 << 20;

    private static readonly Assembly Algorithms = typeof(Packer).Assembly;
    private static readonly Assembly Formats = typeof(CsvDialect).Assembly;
    private readonly ConcurrentDictionary<Type, FieldInfo[]> _fields = [];
    private readonly Guid _version = new(SHA256.HashData(
        [.. new[] { host, Algorithms, Formats }.SelectMany(assembly => assembly.ManifestModule.ModuleVersionId.ToByteArray())])[..16]);

    // Growing a new buffer in each of thousands of rounds would fill the large object heap.
    private MemoryStream? _spare;

    /// <summary>Serializes a value.</summary>
    /// <param name="value">The value.</param>
    /// <param name="kept">Numbers the <see cref="IKept"/> objects across messages to one reader; null to always write them in full.</param>
    /// <param name="known">How many of these objects the reader already has. Their content is omitted.</param>
    public byte[] ToBytes<T>(T value, KeptNumbers? kept = null, int known = 0)
        where T : notnull
    {
        var stream = Interlocked.Exchange(ref _spare, null) ?? new MemoryStream();
        using var writer = new PackWriter(this, stream, kept, known);
        writer.Write(_version.ToByteArray());
        PackForm.Of(typeof(T)).Write(writer, value);
        var bytes = stream.ToArray();
        stream.SetLength(0);
        if (stream.Capacity <= MaxSpareBytes)
            Volatile.Write(ref _spare, stream);
        return bytes;
    }

    /// <summary>Deserializes a value.</summary>
    /// <param name="bytes">The output of <see cref="ToBytes"/> for a value of the same declared type.</param>
    /// <param name="local">Resolves this process's <see cref="IProcessLocal"/> objects. By default, new instances are created.</param>
    /// <param name="kept">The <see cref="IKept"/> objects from earlier messages, by number. New ones are added.</param>
    /// <exception cref="OtherVersionException">Another version of this program wrote the bytes.</exception>
    /// <exception cref="NotKeptException">The bytes refer to an object that is not in <paramref name="kept"/>.</exception>
    /// <exception cref="InvalidDataException">The bytes are corrupt.</exception>
    public T FromBytes<T>(byte[] bytes, Func<Type, object>? local = null, Dictionary<int, object>? kept = null)
        where T : notnull
    {
        if (bytes.Length < 16 || new Guid(bytes.AsSpan(0, 16)) != _version)
            throw new OtherVersionException();
        var reader = new PackReader(this, bytes, 16, local ?? (type => Activator.CreateInstance(type)!), kept ?? []);
        return (T)PackForm.Of(typeof(T)).Read(reader)!;
    }

    /// <summary>The fields of a type, with those of its base types.</summary>
    /// <exception cref="NotSupportedException">The type may not be packed.</exception>
    internal FieldInfo[] FieldsOf(Type type) => _fields.GetOrAdd(type, static (type, packer) => packer.FindFields(type), this);

    /// <summary>Resolves a type name found in packed data.</summary>
    /// <exception cref="InvalidDataException">It does not exist, or may not be packed.</exception>
    internal Type Find(string name)
    {
        var type = Algorithms.GetType(name) ?? host.GetType(name) ?? Formats.GetType(name);
        return type is not null && Allows(type)
            ? type
            : throw new InvalidDataException($"The packed data names an unknown or disallowed type: {name}.");
    }

    private FieldInfo[] FindFields(Type type)
    {
        if (!Allows(type))
            throw new NotSupportedException($"{type} is not a training data type and cannot be packed.");
        var fields = new List<FieldInfo>();
        for (var part = type; part is not null && part != typeof(object) && part != typeof(ValueType); part = part.BaseType)
        {
            fields.AddRange(
                part.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly));
        }
        return [.. fields];
    }

    private bool Allows(Type type) =>
        type.Assembly == Formats
        || (type.Assembly == Algorithms && type.Namespace == typeof(Packer).Namespace)
        || (type.Assembly == host && hostNamespaces.Contains(type.Namespace))
        || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(KeyValuePair<,>));
}

/// <summary>An object that is never serialized. Each process has its own instance and populates it on demand.</summary>
internal interface IProcessLocal;

/// <summary>An immutable object that many messages of a training refer to. Each reader receives its content once.</summary>
internal interface IKept;

/// <summary>The numbers of a training's <see cref="IKept"/> objects, in the order in which they were first sent.</summary>
internal sealed class KeptNumbers
{
    private readonly Dictionary<object, int> _numbers = new(ReferenceEqualityComparer.Instance);

    /// <summary>How many objects have a number.</summary>
    public int Count => _numbers.Count;

    /// <summary>Returns an object's number, assigning one if needed.</summary>
    public int Of(object kept)
    {
        if (_numbers.TryGetValue(kept, out var number))
            return number;
        _numbers.Add(kept, _numbers.Count);
        return _numbers.Count - 1;
    }
}

/// <summary>Thrown when some bytes refer to an object that their reader does not have.</summary>
internal sealed class NotKeptException() : Exception("An earlier message was lost.");

/// <summary>Thrown when another version of this program packed some bytes.</summary>
internal sealed class OtherVersionException() : Exception("The data was serialized by a different version of the silos.");

/// <summary>The state of one serialization.</summary>
internal sealed class PackWriter(Packer packer, Stream stream, KeptNumbers? kept, int known)
    : BinaryWriter(stream, System.Text.Encoding.UTF8, leaveOpen: true)
{
    private readonly Dictionary<object, int> _arrays = new(ReferenceEqualityComparer.Instance);

    public Packer Packer => packer;

    public KeptNumbers? Kept => kept;

    /// <summary>How many kept objects the reader has.</summary>
    public int Known => known;

    /// <summary>The number of an array that was written before; null for a new one, which gets the next number.</summary>
    public int? Repeated(Array array) => _arrays.TryAdd(array, _arrays.Count) ? null : _arrays[array];
}

/// <summary>The state of one deserialization.</summary>
internal sealed class PackReader(Packer packer, byte[] bytes, int position, Func<Type, object> local, Dictionary<int, object> kept)
{
    private int _position = position;

    public Packer Packer => packer;

    /// <summary>The arrays read so far, for resolving repeated references.</summary>
    public List<Array> Arrays { get; } = [];

    /// <summary>The kept objects by number.</summary>
    public Dictionary<int, object> Kept { get; } = kept;

    /// <summary>This process's instance of an <see cref="IProcessLocal"/> type.</summary>
    public object Local(Type type) => local(type);

    public ReadOnlySpan<byte> Take(long length)
    {
        if (length < 0 || length > bytes.Length - _position)
            throw new InvalidDataException("The packed data is truncated.");
        var taken = bytes.AsSpan(_position, (int)length);
        _position += (int)length;
        return taken;
    }

    public byte Byte() => Take(1)[0];

    /// <summary>Reads and validates an element count. Each element takes at least one byte.</summary>
    public int Count()
    {
        var count = MemoryMarshal.Read<int>(Take(sizeof(int)));
        return count >= 0 && count <= bytes.Length - _position ? count : throw new InvalidDataException("The packed data is corrupt.");
    }

    public string Text() => System.Text.Encoding.UTF8.GetString(Take(Count()));
}
