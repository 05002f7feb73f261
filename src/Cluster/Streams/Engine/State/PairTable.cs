using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>
/// A hash table from byte keys to numbers, without an object for each entry. Entries keep the index that they were added with, so undo logs
/// can refer to them. Not thread-safe.
/// </summary>
internal sealed class PairTable
{
    private const ulong Golden = 0x9E3779B97F4A7C15;
    private readonly RowWriter _keys = new();
    private Entry[] _entries = new Entry[4];

    // Each bucket has the index of its first entry plus one.
    private int[] _buckets = new int[8];

    public int Count { get; private set; }

    /// <summary>Whether the table exceeds the CPU cache, so that <see cref="Prefetch(PairBatch)"/> is worthwhile.</summary>
    public bool IsLarge => _entries.Length > 1 << 15;

    /// <summary>The size of all keys and values.</summary>
    public long Bytes => _keys.Length + ((long)Count * sizeof(long));

    public ref long ValueOf(int index) => ref _entries[index].Value;

    /// <summary>A tag that the table's owner can set on an entry. Initially 0.</summary>
    public ref int StampOf(int index) => ref _entries[index].Stamp;

    public ReadOnlySpan<byte> KeyOf(int index) => _keys.Written.Slice(_entries[index].Offset, _entries[index].Length);

    /// <summary>Returns the index of a key. A new entry has the value 0.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int FindOrAdd(ReadOnlySpan<byte> key, out bool isNew)
    {
        var digest = DigestOf(key);
        var index = Find(key, digest);
        isNew = index < 0;
        return isNew ? Add(key, digest) : index;
    }

    /// <summary>Returns the index of a key, or -1.</summary>
    public int Find(ReadOnlySpan<byte> key) => Find(key, DigestOf(key));

    /// <summary>Loads a batch's entries into the CPU cache. These loads overlap, whereas lookups would stall one at a time.</summary>
    public void Prefetch(PairBatch batch)
    {
        Span<ulong> digests = stackalloc ulong[batch.Count];
        for (var i = 0; i < digests.Length; i++)
            digests[i] = DigestOf(batch.KeyOf(i));

        Prefetch(digests);
    }

    /// <inheritdoc cref="Prefetch(PairBatch)"/>
    public void Prefetch(ReadOnlySpan<ulong> digests)
    {
        Span<int> next = stackalloc int[digests.Length];
        for (var i = 0; i < digests.Length; i++)
            next[i] = BucketOf(digests[i]);

        // The first two entries of each chain.
        for (var step = 0; step < 2; step++)
        {
            foreach (ref var index in next)
                index = _entries[(index - 1) & (_entries.Length - 1)].Next;
        }
    }

    /// <summary>Sorts indexes by the bytes of their keys.</summary>
    public void Sort(Span<int> indexes) => indexes.Sort((left, right) => KeyOf(left).SequenceCompareTo(KeyOf(right)));

    /// <summary>Removes all entries and keeps the memory.</summary>
    public void Clear()
    {
        if (Count > _buckets.Length / 16)
        {
            Array.Clear(_buckets);
        }
        else
        {
            foreach (ref var entry in _entries.AsSpan(0, Count))
                BucketOf(entry.Digest) = 0;
        }

        (Count, _keys.Length) = (0, 0);
    }

    /// <summary>Packs a short key into a word, which avoids comparing its bytes. Hashes a longer key.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong DigestOf(ReadOnlySpan<byte> key) => key.Length switch
    {
        > sizeof(ulong) => KeyGroups.Hash(key),
        >= sizeof(uint) =>
            ((ulong)BinaryPrimitives.ReadUInt32BigEndian(key) << 32) | BinaryPrimitives.ReadUInt32BigEndian(key[^sizeof(uint)..]),
        0 => 0,
        _ => (ulong)((key[0] << 16) | (key[key.Length / 2] << 8) | key[^1]),
    };

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ref int BucketOf(ulong digest) => ref _buckets[(digest * Golden) >> (64 - BitOperations.Log2((uint)_buckets.Length))];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int Find(ReadOnlySpan<byte> key, ulong digest)
    {
        for (var next = BucketOf(digest); next > 0;)
        {
            ref var entry = ref _entries[next - 1];
            if (entry.Digest == digest && entry.Length == key.Length && (key.Length <= sizeof(ulong) || KeyOf(next - 1).SequenceEqual(key)))
                return next - 1;

            next = entry.Next;
        }

        return -1;
    }

    private int Add(ReadOnlySpan<byte> key, ulong digest)
    {
        if (Count == _entries.Length)
        {
            Array.Resize(ref _entries, Count * 2);
            _buckets = new int[Count * 4];
            for (var index = 0; index < Count; index++)
                Link(index);
        }

        _entries[Count] = new Entry { Digest = digest, Offset = _keys.Length, Length = key.Length };
        _keys.Write(key);
        Link(Count);
        return Count++;
    }

    private void Link(int index)
    {
        ref var bucket = ref BucketOf(_entries[index].Digest);
        (_entries[index].Next, bucket) = (bucket, index + 1);
    }

    private struct Entry
    {
        public ulong Digest;
        public long Value;
        public int Offset;
        public int Length;
        public int Next;
        public int Stamp;
    }
}

/// <summary>Pairs that are looked up together.</summary>
internal sealed class PairBatch
{
    private const int Size = 128;
    private readonly RowWriter _keys = new();
    private readonly (int Offset, int Length, long Value)[] _pairs = new (int, int, long)[Size];

    public int Count { get; private set; }

    public bool IsFull => Count == Size;

    public ReadOnlySpan<byte> KeyOf(int index) => _keys.Written.Slice(_pairs[index].Offset, _pairs[index].Length);

    public long ValueOf(int index) => _pairs[index].Value;

    public void Add(ReadOnlySpan<byte> key, long value)
    {
        _pairs[Count++] = (_keys.Length, key.Length, value);
        _keys.Write(key);
    }

    public void Clear() => (Count, _keys.Length) = (0, 0);
}
