using System.Buffers.Binary;
using System.Numerics;

namespace Cluster.Silo.Streams.Inputs.Stored;

/// <summary>How far a stream has read a stored file. It is stored as JSON.</summary>
internal sealed record StoredPosition
{
    /// <summary>The version that is being read, or was finished. Null before the first read, and for a deleted file.</summary>
    public string? Version { get; init; }

    /// <summary>Whether that version was read to its end, or its rest was set aside.</summary>
    public bool IsDone { get; init; }

    /// <summary>The length of the text that was read, in UTF-8.</summary>
    public long At { get; init; }

    /// <summary>The number of line feeds in that text.</summary>
    public long Lines { get; init; }

    /// <summary>The CRC-32C of that text. Unlike a hash, it can be continued from its value.</summary>
    public uint Checksum { get; init; } = uint.MaxValue;

    /// <summary>Whether that text ends without a line feed.</summary>
    public bool IsCut { get; init; }

    public StoredPosition After(ReadOnlySpan<byte> text)
    {
        var checksum = Checksum;
        var rest = text;
        for (; rest.Length >= sizeof(ulong); rest = rest[sizeof(ulong)..])
            checksum = BitOperations.Crc32C(checksum, BinaryPrimitives.ReadUInt64LittleEndian(rest));

        foreach (var last in rest)
            checksum = BitOperations.Crc32C(checksum, last);

        return text.IsEmpty
            ? this
            : this with { At = At + text.Length, Lines = Lines + text.Count((byte)'\n'), Checksum = checksum, IsCut = text[^1] != '\n' };
    }
}
