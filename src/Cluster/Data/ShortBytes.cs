using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Cluster.Data;

/// <summary>Reads a few bytes as one number.</summary>
internal static class ShortBytes
{
    /// <summary>
    /// The first eight bytes, little-endian, padded with zeros. Loads that overlap replace a loop, whose end the processor could not
    /// predict.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong Load(ReadOnlySpan<byte> bytes)
    {
        var length = bytes.Length;
        return length >= sizeof(ulong) ? BinaryPrimitives.ReadUInt64LittleEndian(bytes)
            : length >= sizeof(uint) ? BinaryPrimitives.ReadUInt32LittleEndian(bytes)
                | ((ulong)BinaryPrimitives.ReadUInt32LittleEndian(bytes[^sizeof(uint)..]) << (8 * (length - sizeof(uint))))
            : length > 0 ? bytes[0] | ((ulong)bytes[length / 2] << (8 * (length / 2))) | ((ulong)bytes[^1] << (8 * (length - 1)))
            : 0;
    }
}
