namespace Cluster.Shapes;

/// <summary>What a value or a member is, as far as reading it goes. The numbers are part of what is stored.</summary>
internal enum ValueKind : byte
{
    /// <summary>Only its codec knows: an interface, an abstract class, or a type whose author registered a codec for it.</summary>
    Other = 0,

    /// <summary>A class, record or struct with <see cref="GenerateSerializerAttribute"/>; its parts are its members.</summary>
    Composite = 1,

    /// <summary>A generic type of .NET such as a list or a dictionary; its parts are its type arguments.</summary>
    Generic = 2,

    /// <summary>A type that is described before.</summary>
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
