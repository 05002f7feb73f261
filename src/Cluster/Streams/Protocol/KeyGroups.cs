using System.Buffers.Binary;
using System.Numerics;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>Hashes keys into 256 groups and assigns these to silos. Groups are persisted, so the hash must never change.</summary>
internal static class KeyGroups
{
    public const int Count = 256;

    /// <summary>The group of a pair's key, without its window.</summary>
    public static int Of(IGatheringNode node, ReadOnlySpan<byte> key) => Of(key[..node.PlaceLength(key)]);

    /// <summary>The group of a key's partitioning prefix.</summary>
    public static int Of(ReadOnlySpan<byte> name) => (int)(Hash(name) % Count);

    /// <summary>Distributes the groups evenly over the silos. Each silo keeps as many of its previous groups as its share allows.</summary>
    public static IReadOnlyList<IReadOnlyList<int>> Share(
        IReadOnlyDictionary<string, IReadOnlyList<int>> before, IReadOnlyList<string> silos)
    {
        var shares = silos.Select((silo, i) => before.GetValueOrDefault(silo, []).Take(SizeOf(i, silos.Count)).ToList()).ToList();
        var free = new Queue<int>(Enumerable.Range(0, Count).Except(shares.SelectMany(share => share)));
        for (var i = 0; i < shares.Count; i++)
        {
            while (shares[i].Count < SizeOf(i, silos.Count))
                shares[i].Add(free.Dequeue());

            shares[i].Sort();
        }

        return shares;
    }

    public static uint Hash(ReadOnlySpan<byte> bytes)
    {
        var hash = (uint)bytes.Length;
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
            hash = BitOperations.Crc32C(hash, BinaryPrimitives.ReadUInt64LittleEndian(bytes));

        foreach (var value in bytes)
            hash = BitOperations.Crc32C(hash, value);

        return hash;
    }

    private static int SizeOf(int index, int silos) => (Count / silos) + (index < Count % silos ? 1 : 0);
}

/// <summary>Compares keys by their bytes, and supports lookups by span.</summary>
internal sealed class KeyComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
{
    public static KeyComparer Instance { get; } = new();

    public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();

    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

    public int GetHashCode(byte[] obj) => (int)KeyGroups.Hash(obj);

    public int GetHashCode(ReadOnlySpan<byte> alternate) => (int)KeyGroups.Hash(alternate);
}
