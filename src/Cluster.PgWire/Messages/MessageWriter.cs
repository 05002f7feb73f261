using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace Cluster.PgWire;

/// <summary>Buffers the server's messages. A message that is begun but not ended is dropped, so an error can interrupt a row.</summary>
internal sealed class MessageWriter(Stream stream)
{
    private const int FlushBytes = 32 << 10;
    private const int MaxNumberBytes = 32;

    private byte[] _buffer = [];
    private int _length;
    private int _complete;

    public bool IsFull => _complete >= FlushBytes;

    public MessageWriter Begin(char type)
    {
        _length = _complete;
        return Byte(type).Int32(0);
    }

    public void End()
    {
        BinaryPrimitives.WriteInt32BigEndian(_buffer.AsSpan(_complete + 1), _length - _complete - 1);
        _complete = _length;
    }

    /// <summary>Reserves the length of a value. Pass the result to <see cref="EndValue"/>.</summary>
    public int BeginValue() => Int32(0)._length;

    public void EndValue(int start) => BinaryPrimitives.WriteInt32BigEndian(_buffer.AsSpan(start - 4), _length - start);

    public MessageWriter Byte(int value) => Bytes([(byte)value]);

    public MessageWriter Int16(int value) => Bytes([(byte)(value >> 8), (byte)value]);

    public MessageWriter Int32(int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(Take(4), value);
        return this;
    }

    public MessageWriter Int64(long value) => Int32((int)(value >> 32)).Int32((int)value);

    public MessageWriter Bytes(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Take(bytes.Length));
        return this;
    }

    public MessageWriter Text(string text)
    {
        Encoding.UTF8.GetBytes(text, Take(Encoding.UTF8.GetByteCount(text)));
        return this;
    }

    /// <summary>Writes what <see cref="TextFormat.Of"/> gives, without making a string.</summary>
    public MessageWriter Number<T>(T number)
        where T : IUtf8SpanFormattable
    {
        var digits = Take(MaxNumberBytes);
        number.TryFormat(digits, out var count, default, CultureInfo.InvariantCulture);
        digits[..count].Replace((byte)'E', (byte)'e');
        _length -= MaxNumberBytes - count;
        return this;
    }

    /// <summary>Writes a string that ends with a zero byte. A zero within it would start another field.</summary>
    public MessageWriter String(string text) => Text(text.Replace('\0', '\uFFFD')).Byte(0);

    public void Warn(string message) => Report('N', "WARNING", SqlState.Warning, message).Byte(0).End();

    public void Notify(string message) => Report('N', "NOTICE", "00000", message).Byte(0).End();

    public void Fatal(PgException error) => Report('E', "FATAL", error.State, error.Message).Byte(0).End();

    public void Error(PgException error, string addition)
    {
        Report('E', "ERROR", error.State, error.Message + addition);
        if (error.Position is { } position)
            Byte('P').String((position + 1).ToString(CultureInfo.InvariantCulture));

        if (error.Routine is { } routine)
            Byte('R').String(routine);

        Byte(0).End();
    }

    public async ValueTask FlushAsync(CancellationToken cancellationToken)
    {
        await stream.WriteAsync(_buffer.AsMemory(0, _complete), cancellationToken);
        _length = _complete = 0;
        if (_buffer.Length > 4 * FlushBytes)
            _buffer = [];
    }

    private MessageWriter Report(char type, string severity, string state, string message) =>
        Begin(type).Byte('S').String(severity).Byte('V').String(severity).Byte('C').String(state).Byte('M').String(message);

    private Span<byte> Take(int count)
    {
        if (count > _buffer.Length - _length)
            Array.Resize(ref _buffer, Math.Max(_length + count, 2 * _buffer.Length));

        _length += count;
        return _buffer.AsSpan(_length - count, count);
    }
}
