using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Cluster.Silo.Registers.Convergent;

/// <summary>Non-cryptographic 64-bit hashes that are the same in every process, unlike <see cref="object.GetHashCode"/>.</summary>
internal static class Fingerprint
{
    private const ulong Offset = 14695981039346656037;
    private const ulong Prime = 1099511628211;

    public static ulong Of(ReadOnlySpan<byte> bytes)
    {
        var hash = Offset;
        foreach (var value in bytes)
            hash = (hash ^ value) * Prime;
        return Mix(hash);
    }

    /// <summary>Several times as fast as <see cref="Of(ReadOnlySpan{byte})"/>, but returns a different hash.</summary>
    public static ulong OfWords(ReadOnlySpan<byte> bytes)
    {
        var hash = (ulong)bytes.Length;
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
            hash = Combine(hash, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        return Combine(hash, Of(bytes));
    }

    public static ulong Of(string text) => Continue(Offset, text);

    /// <summary>Hashes the concatenation of the arguments.</summary>
    public static ulong Of(char first, string text) => Continue((Offset ^ first) * Prime, text);

    public static ulong Of(long value) => Mix((ulong)value + 0x9E3779B97F4A7C15);

    /// <summary>Combines two hashes. The result depends on their order.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong Combine(ulong first, ulong second) => Mix(first * 31 + second);

    private static ulong Continue(ulong hash, string text)
    {
        foreach (var character in text)
            hash = (hash ^ character) * Prime;
        return Mix(hash);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Mix(ulong z)
    {
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EB;
        return z ^ (z >> 31);
    }
}
