using System.Buffers.Binary;

namespace Cluster.Silo.Data.Pairs;

/// <summary>Iterates over the pairs in a sequence of blocks that may still be arriving. Not thread-safe.</summary>
internal sealed class PairCursor
{
    private readonly Queue<byte[]> _blocks = new();
    private byte[] _block = [];
    private int _at;
    private int _keyStart;
    private int _keyLength;

    /// <summary>True once no more blocks will come.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>The pair's key. Valid until the next move.</summary>
    public ReadOnlySpan<byte> Key => _block.AsSpan(_keyStart, _keyLength);

    /// <summary>The key's first eight bytes, big-endian and zero-padded. Keys with different prefixes sort by prefix.</summary>
    public ulong Prefix { get; private set; }

    public long Value { get; private set; }

    public void Add(byte[] block) => _blocks.Enqueue(block);

    public void Complete() => IsComplete = true;

    /// <summary>Moves to the next pair. Returns false when the buffered blocks are exhausted.</summary>
    public bool MoveNext()
    {
        while (_at == _block.Length)
        {
            _at = 0;
            if (!_blocks.TryDequeue(out var next))
            {
                _block = [];
                return false;
            }

            _block = next;
        }

        var reader = new PairReader(_block.AsSpan(_at));
        reader.Read();
        _keyStart = _at + reader.KeyStart;
        _keyLength = reader.Key.Length;
        _at = _block.Length - reader.Remaining;
        Value = reader.Value;
        Prefix = LoadPrefix();
        return true;
    }

    private ulong LoadPrefix()
    {
        if (_block.Length - _keyStart >= sizeof(ulong))
        {
            var word = BinaryPrimitives.ReadUInt64BigEndian(_block.AsSpan(_keyStart));
            return _keyLength >= sizeof(ulong) ? word : word & ~(ulong.MaxValue >> (8 * _keyLength));
        }

        return PairOrder.WordOf(Key, 0);
    }
}
