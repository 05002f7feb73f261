namespace Cluster.Shapes;

/// <summary>Classifies a value or member for deserialization. The numeric values are persisted.</summary>
internal enum ValueKind : byte
{
    /// <summary>An opaque type: an interface, an abstract class, or a type with a custom codec.</summary>
    Other = 0,

    /// <summary>A class, record or struct with <see cref="GenerateSerializerAttribute"/>; its parts are its members.</summary>
    Composite = 1,

    /// <summary>A generic type of .NET such as a list or a dictionary; its parts are its type arguments.</summary>
    Generic = 2,

    /// <summary>A type that an earlier part describes.</summary>
    Repeated = 3,

    Boolean = 8,
    Char = 9,
    String = 10,
    Bytes = 11,
    Guid = 12,
    DateTime = 13,
    DateTimeOffset = 14,
    DateOnly = 15,
    TimeOnly = 16,
    TimeSpan = 17,
    Uri = 18,
    Version = 19,

    SByte = 32,
    Int16 = 33,
    Int32 = 34,
    Int64 = 35,
    Int128 = 36,

    Byte = 40,
    UInt16 = 41,
    UInt32 = 42,
    UInt64 = 43,
    UInt128 = 44,

    Half = 48,
    Single = 49,
    Double = 50,
    Decimal = 51,
}
