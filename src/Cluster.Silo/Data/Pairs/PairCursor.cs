using System.Buffers.Binary;

namespace Cluster.Silo.Data.Pairs;

/// <summary>Walks over the pairs of a sequence of blocks that may still be arriving. For one thread at a time.</summary>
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

    /// <summary>
    /// The key's first eight bytes, the first one highest, padded with zeros: keys sort by it, but for those that have the same.
    /// </summary>
    public ulong Prefix { get; private set; }

    public long Value { get; private set; }

    public void Add(byte[] block) => _blocks.Enqueue(block);

    public void Complete() => IsComplete = true;

    /// <summary>Moves to the next pair; false when the blocks at hand are used up.</summary>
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
