using System.Buffers.Binary;

namespace Cluster.Silo.Storage.Log;

/// <summary>The header of a segment or snapshot file.</summary>
/// <param name="Kind">Segment or snapshot.</param>
/// <param name="Identity">The log's random ID, which distinguishes its files from those of other logs.</param>
/// <param name="Sequence">The sequence of a segment's first record, or the last sequence that a snapshot covers.</param>
internal readonly record struct LogHeader(LogHeader.FileKind Kind, ulong Identity, long Sequence)
{
    public const int Bytes = 32;
    private const uint Magic = 0x474F4C43;
    private const int Version = 1;
    private const int Checked = Bytes - sizeof(uint);

    internal enum FileKind
    {
        Segment = 1,
        Snapshot = 2,
    }

    public void Write(Span<byte> target)
    {
        target[..Bytes].Clear();
        BinaryPrimitives.WriteUInt32LittleEndian(target, Magic);
        target[4] = Version;
        target[5] = (byte)Kind;
        BinaryPrimitives.WriteUInt64LittleEndian(target[8..], Identity);
        BinaryPrimitives.WriteInt64LittleEndian(target[16..], Sequence);
        BinaryPrimitives.WriteUInt32LittleEndian(target[Checked..], Crc32C.Compute(target[..Checked]));
    }

    public static bool TryRead(ReadOnlySpan<byte> source, FileKind kind, out LogHeader header)
    {
        header = default;
        if (source.Length < Bytes
            || BinaryPrimitives.ReadUInt32LittleEndian(source) != Magic
            || BinaryPrimitives.ReadUInt32LittleEndian(source[Checked..]) != Crc32C.Compute(source[..Checked])
            || source[4] != Version
            || source[5] != (byte)kind)
        {
            return false;
        }

        header = new LogHeader(
            kind, BinaryPrimitives.ReadUInt64LittleEndian(source[8..]), BinaryPrimitives.ReadInt64LittleEndian(source[16..]));
        return true;
    }
}
