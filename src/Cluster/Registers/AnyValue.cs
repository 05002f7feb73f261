using System.Globalization;

namespace Cluster.Registers;

/// <summary>
/// A register's value of any type, for tools that display registers without having the application's types. Read it with
/// <c>Get&lt;AnyValue&gt;(name)</c>. It cannot be written.
/// </summary>
/// <param name="Type">
/// The name of the type that was written. Empty if 0.1.0 stored the value, because it recorded no types.
/// </param>
/// <param name="Text">
/// The value as a string, for numbers, strings, booleans, dates, times and similar types. Null for other types and for a null value.
/// </param>
/// <param name="IsNull">Whether the value is null.</param>
/// <param name="Bytes">The serialized size of the value, in bytes.</param>
public sealed record AnyValue(string Type, string? Text, bool IsNull, int Bytes)
{
    /// <summary>Returns the value as a string, or its type and size if it has no string form.</summary>
    public override string ToString() => Text
        ?? (IsNull
            ? "null"
            : string.Create(CultureInfo.InvariantCulture, $"({(Type.Length > 0 ? Type : "unrecorded type")}, {Bytes} bytes)"));
}
