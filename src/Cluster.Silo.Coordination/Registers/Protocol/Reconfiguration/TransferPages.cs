using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Registers.Repair;

namespace Cluster.Silo.Registers.Protocol;

/// <summary>The bytes of <see cref="FetchResponse.Packed"/>. A page holds whole leaves of the <see cref="MerkleTree"/>.</summary>
internal static class TransferPages
{
    /// <summary>Keeps most pages off the large object heap, where they would cause one full collection after another.</summary>
    private const int PageBytes = 64 << 10;

    private enum Kind : byte
    {
        /// <summary>The requester already has this leaf.</summary>
        SameLeaf = 1,
        Register = 2,
        WeakValue = 3,
        Collection = 4,
    }

    /// <summary>The digest of each leaf; null for an empty table.</summary>
    public static ulong[]? Digests(RegisterTable table)
    {
        if (table.Count == 0)
            return null;
        var (digests, scratch) = (new ulong[MerkleTree.Leaves], new ByteWriter());
        for (var leaf = 0; leaf < digests.Length; leaf++)
            digests[leaf] = table.DigestOf(leaf, scratch);
        return digests;
    }

    /// <returns>The page, and the first leaf of the next.</returns>
    public static (byte[] Page, int Next) Write(RegisterTable table, FetchRequest request)
    {
        var (page, scratch) = (new ByteWriter((int)Math.Min(table.Bytes, PageBytes * 5 / 4)), new ByteWriter());
        var leaf = table.Bytes + table.Weak.Bytes == 0 ? MerkleTree.Leaves : request.Leaf;
        for (; leaf < MerkleTree.Leaves && page.Length < PageBytes; leaf++)
        {
            if (request.WeakOrigin is not null)
            {
                foreach (var (key, value) in table.Weak.ValuesIn(leaf))
                    Write(page, key, value);
                foreach (var (key, state) in request.WithCollections ? table.Weak.CollectionsIn(leaf) : [])
                    Write(page, key, state);
            }
            else if (request.Digests?[leaf] is { } digest and not 0 && digest == table.DigestOf(leaf, scratch))
            {
                page.Write((byte)Kind.SameLeaf);
                page.WriteCompact(leaf);
            }
            else if (table.HasLeaf(leaf))
            {
                foreach (var (register, state) in table.InLeaf(leaf))
                    Write(page, register, state.Bytes(scratch));
            }
        }

        return (page.Written.ToArray(), leaf);
    }

    /// <exception cref="FormatException">The page is malformed or has an unknown format.</exception>
    public static void Read(byte[] page, TransferredShard into)
    {
        var reader = new ByteReader(page);
        while (!reader.IsAtEnd)
        {
            switch ((Kind)reader.ReadByte())
            {
                case Kind.SameLeaf:
                    into.AddOwn(reader.ReadCompactInt32());
                    break;
                case Kind.Register:
                    var register = reader.ReadString();
                    reader.TryReadBytes(out var state);
                    into.Add(register, state);
                    break;
                case Kind.WeakValue:
                    var (key, over) = (reader.ReadString(), reader.ReadCarstamp());
                    var at = new HybridTime(reader.ReadInt64(), reader.ReadCompactInt32(), reader.ReadInt64());
                    into.Add(key, new LastWriterWins(new WeakVersion(over, at), reader.ReadBytes()));
                    break;
                case Kind.Collection:
                    into.Add(reader.ReadString(), ConvergentCodec.DecodeState(reader.ReadBytes()!));
                    break;
                case var kind:
                    throw new FormatException($"A page of registers has a part of kind {(byte)kind}, which this version does not know.");
            }
        }
    }

    private static void Write(ByteWriter page, string register, ReadOnlySpan<byte> state)
    {
        page.Write((byte)Kind.Register);
        page.Write(register);
        page.WriteCompact(state.Length);
        page.WriteBytes(state);
    }

    private static void Write(ByteWriter page, string key, ConvergentState collection)
    {
        page.Write((byte)Kind.Collection);
        page.Write(key);
        page.Write(ConvergentCodec.EncodeState(collection));
    }

    private static void Write(ByteWriter page, string key, LastWriterWins value)
    {
        page.Write((byte)Kind.WeakValue);
        page.Write(key);
        page.Write(value.Version.Over);
        page.Write(value.Version.At.Physical);
        page.WriteCompact(value.Version.At.Logical);
        page.Write(value.Version.At.Actor);
        page.Write(value.Value);
    }
}
