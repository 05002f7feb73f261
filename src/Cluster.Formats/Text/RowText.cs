using System.Text;

namespace Cluster.Formats;

/// <summary>UTF-8 text that is made one row at a time.</summary>
internal abstract class RowText : ReadStream
{
    private ReadOnlyMemory<byte> _pending;

    public override int Read(Span<byte> buffer)
    {
        var length = 0;
        while (length < buffer.Length && (!_pending.IsEmpty || TryFill()))
        {
            var count = Math.Min(_pending.Length, buffer.Length - length);
            _pending.Span[..count].CopyTo(buffer[length..]);
            _pending = _pending[count..];
            length += count;
        }
        return length;
    }

    /// <summary>Returns the next row with its line feed, or null at the end.</summary>
    protected abstract string? NextRow();

    private bool TryFill() => NextRow() is { } row && !(_pending = Encoding.UTF8.GetBytes(row)).IsEmpty;
}
