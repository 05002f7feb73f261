using System.Text;
using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Durability;

/// <summary>
/// Encodes the borrowed items as the value of one item at the home: a count, then the participant, name and value of each. This layout is
/// part of the on-disk format.
/// </summary>
internal static class BorrowedItemsCodec
{
    [ThreadStatic]
    private static ByteWriter? _writer;

    public static byte[] Encode(Dictionary<DeclaredItem, byte[]?> borrowed)
    {
        var writer = _writer ??= new ByteWriter();
        writer.Clear();
        writer.WriteCompact(borrowed.Count);
        foreach (var (item, value) in borrowed)
        {
            writer.Write(item.Participant);
            writer.Write(item.Item);
            ParticipantRecordCodec.WriteValue(writer, value);
        }

        return writer.Written.ToArray();
    }

    public static Dictionary<DeclaredItem, byte[]?> Decode(byte[]? bytes)
    {
        if (bytes is null)
            return [];
        using var reader = new BinaryReader(new MemoryStream(bytes, writable: false), Encoding.UTF8);
        var count = reader.Read7BitEncodedInt();
        var borrowed = new Dictionary<DeclaredItem, byte[]?>(count);
        for (; count > 0; count--)
            borrowed.Add(new DeclaredItem(reader.ReadString(), reader.ReadString()), ParticipantRecordCodec.ReadValue(reader));
        return borrowed;
    }
}
