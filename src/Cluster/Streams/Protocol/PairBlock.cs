using Cluster.Data.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>
/// Writes pairs as they are sent and stored. A 0 announces the window of the pairs that follow. A pair is its key's length plus one, the
/// key, and the value in zigzag form.
/// </summary>
internal sealed class PairBlockWriter
{
    private readonly RowWriter _bytes = new();
    private TimeWindow _window;

    public int Length => _bytes.Length;

    public void Write(in TimeWindow window, ReadOnlySpan<byte> key, long value)
    {
        if (Length == 0 || window != _window)
        {
            _window = window;
            _bytes.WriteCount(0);
            window.Write(_bytes);
        }

        _bytes.WriteCount(key.Length + 1);
        _bytes.Write(key);
        _bytes.WriteNumber((ulong)((value << 1) ^ (value >> 63)));
    }

    /// <summary>Returns the block, and begins another.</summary>
    public byte[] Take()
    {
        var block = _bytes.Written.ToArray();
        _bytes.Length = 0;
        return block;
    }
}

/// <summary>Reads what a <see cref="PairBlockWriter"/> wrote.</summary>
internal ref struct PairBlockReader(byte[] block)
{
    private readonly RowReader _bytes = RowReader.Over(block);

    public TimeWindow Window { get; private set; }

    /// <summary>Whether the pair is the first one, or is in another window than the one before.</summary>
    public bool BeginsWindow { get; private set; }

    public ReadOnlySpan<byte> Key { get; private set; }

    public long Value { get; private set; }

    public bool MoveNext()
    {
        if (_bytes.IsAtEnd)
            return false;

        var length = _bytes.ReadCount();
        BeginsWindow = length == 0;
        if (BeginsWindow)
        {
            Window = TimeWindow.Read(_bytes.Read(TimeWindow.Bytes));
            length = _bytes.ReadCount();
        }

        Key = _bytes.Read(length - 1);
        var zigzag = _bytes.ReadWord(_bytes.ReadByte());
        Value = (long)(zigzag >> 1) ^ -(long)(zigzag & 1);
        return true;
    }
}
