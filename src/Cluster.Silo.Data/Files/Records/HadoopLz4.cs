using Parquet;
using Meta = Parquet.Meta;

namespace Cluster.Silo.Files.Records;

/// <summary>
/// Detects Parquet pages in Hadoop's LZ4 framing. Parquet.Net treats every LZ4 page as a raw block, as some writers store it, and returns
/// stale buffer contents when decoding fails.
/// </summary>
internal static class HadoopLz4
{
    /// <summary>A raw block has its count of literals, at least 1, in its first four bits. A frame has zeros there.</summary>
    private const int MinRawToken = 0x10;
    private const int FrameBytes = 8;

    // Field ids in parquet.thrift. Those of the nested DataPageHeaderV2 are added to 100 times its own id.
    private const int Nested = 100;
    private const int CompressedSize = 3;
    private const int DefinitionBytes = 805;
    private const int RepetitionBytes = 806;
    private const int IsCompressed = 807;

    /// <summary>Whether the first page of any column chunk uses this framing.</summary>
    public static bool IsUsed(ParquetReader file, Stream stream)
    {
        var chunks = file.Metadata!.RowGroups.SelectMany(group => group.Columns).Select(column => column.MetaData);
        return chunks.Any(chunk =>
            chunk is { Codec: Meta.CompressionCodec.LZ4, NumValues: > 0 } && IsFramed(stream, ParquetFiles.StartOf(chunk)));
    }

    private static bool IsFramed(Stream stream, long page)
    {
        stream.Position = page;
        using var reader = new BinaryReader(stream, System.Text.Encoding.UTF8, leaveOpen: true);
        var header = new Dictionary<long, long>();
        ReadStruct(reader, header, 0);

        // The levels of a page of version 2 precede its compressed values.
        var levels = header.GetValueOrDefault(DefinitionBytes) + header.GetValueOrDefault(RepetitionBytes);
        stream.Position += levels;
        return header.GetValueOrDefault(IsCompressed, 1) == 1
            && header[CompressedSize] - levels > FrameBytes && reader.ReadByte() < MinRawToken;
    }

    /// <summary>Collects the integers and booleans of a struct in Thrift's compact protocol. The library's reader is internal.</summary>
    private static void ReadStruct(BinaryReader reader, Dictionary<long, long> values, long parent)
    {
        long id = 0;
        for (int head; (head = reader.ReadByte()) != 0;)
        {
            id = head >> 4 == 0 ? ReadInteger(reader) : id + (head >> 4);
            switch ((ThriftType)(head & 0x0F))
            {
                case ThriftType.True or ThriftType.False:
                    values[parent + id] = (ThriftType)(head & 0x0F) == ThriftType.True ? 1 : 0;
                    break;
                case ThriftType.Int32 or ThriftType.Int64:
                    values[parent + id] = ReadInteger(reader);
                    break;
                case ThriftType.Binary:
                    reader.BaseStream.Seek((uint)reader.Read7BitEncodedInt(), SeekOrigin.Current);
                    break;

                // Statistics are nested two levels deep, which is the maximum.
                case ThriftType.Struct when id > 0 && parent < Nested * Nested:
                    ReadStruct(reader, values, (parent + id) * Nested);
                    break;
                default:
                    throw new InvalidDataException("A page has a damaged header.");
            }
        }
    }

    private static long ReadInteger(BinaryReader reader)
    {
        var zigzag = reader.Read7BitEncodedInt64();
        return (zigzag >>> 1) ^ -(zigzag & 1);
    }

    private enum ThriftType
    {
        True = 1,
        False = 2,
        Int32 = 5,
        Int64 = 6,
        Binary = 8,
        Struct = 12,
    }
}
