using System.Buffers.Binary;
using System.IO.Pipelines;

namespace Cluster.Messaging.Hosting;

/// <summary>
/// Wraps an Orleans connection and rejects outgoing messages above the size limit. Orleans passes the exception to the caller, as it does
/// for a serialization failure, and keeps the connection open.
/// </summary>
/// <remarks>
/// Orleans writes a preamble and then frames. The preamble starts with its length, and a frame with the lengths of its header and body.
/// Orleans fills them in before it commits the first byte.
/// </remarks>
internal sealed class LimitedTransport(IDuplexPipe transport, MessageLimit limit) : PipeWriter, IDuplexPipe
{
    private readonly PipeWriter _output = transport.Output;
    private Memory<byte> _buffer;
    private long _restOfFrame;
    private bool _isAfterPreamble;

    public PipeReader Input => transport.Input;

    public PipeWriter Output => this;

    public override Memory<byte> GetMemory(int sizeHint = 0) => _buffer = _output.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes)
    {
        if (_restOfFrame == 0)
            _restOfFrame = _isAfterPreamble ? LengthOf(_buffer.Span) : sizeof(int) + BinaryPrimitives.ReadInt32LittleEndian(_buffer.Span);
        _isAfterPreamble = true;
        _restOfFrame -= bytes;
        _output.Advance(bytes);
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        _output.FlushAsync(cancellationToken);

    public override void CancelPendingFlush() => _output.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => _output.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => _output.CompleteAsync(exception);

    private long LengthOf(ReadOnlySpan<byte> frame)
    {
        var (header, body) = (BinaryPrimitives.ReadInt32LittleEndian(frame), BinaryPrimitives.ReadInt32LittleEndian(frame[sizeof(int)..]));
        return body <= limit.Bytes ? 2L * sizeof(int) + header + body : throw new MessageTooLargeException(
            $"A request or its response has {body:N0} bytes, and a message can have {limit.Bytes:N0}. "
            + "Pass less data in one call, or raise Orleans' MaxMessageBodySize on the silos and clients.");
    }
}
