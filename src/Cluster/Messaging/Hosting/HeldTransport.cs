using System.Buffers;
using System.IO.Pipelines;

namespace Cluster.Messaging.Hosting;

/// <summary>A connection whose input Orleans gets only once <paramref name="check"/> has passed.</summary>
/// <param name="transport">The connection.</param>
/// <param name="check">Examines the other side's preamble.</param>
/// <param name="sendPreamble">Writes our own preamble, which it receives with its length.</param>
internal sealed class HeldTransport(
    IDuplexPipe transport, Task check, Func<PipeWriter, ReadOnlyMemory<byte>, CancellationToken, ValueTask<FlushResult>> sendPreamble)
    : PipeWriter, IDuplexPipe
{
    private readonly PipeWriter _output = transport.Output;

    /// <summary>Buffers Orleans' writes until its first flush. Null afterward.</summary>
    private ArrayBufferWriter<byte>? _preamble = new();

    public PipeReader Input { get; } = new Reader(transport.Input, check);

    public PipeWriter Output => this;

    private IBufferWriter<byte> Target => (IBufferWriter<byte>?)_preamble ?? _output;

    public override Memory<byte> GetMemory(int sizeHint = 0) => Target.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => Target.GetSpan(sizeHint);

    public override void Advance(int bytes) => Target.Advance(bytes);

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (_preamble is not { } preamble)
            return _output.FlushAsync(cancellationToken);
        _preamble = null;
        return sendPreamble(_output, preamble.WrittenMemory, cancellationToken);
    }

    public override void CancelPendingFlush() => _output.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => _output.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => _output.CompleteAsync(exception);

    private sealed class Reader(PipeReader input, Task check) : PipeReader
    {
        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
            check.IsCompletedSuccessfully ? input.ReadAsync(cancellationToken) : ReadCheckedAsync(cancellationToken);

        public override bool TryRead(out ReadResult result)
        {
            result = default;
            return check.IsCompletedSuccessfully && input.TryRead(out result);
        }

        public override void AdvanceTo(SequencePosition consumed) => input.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => input.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => input.CancelPendingRead();

        public override void Complete(Exception? exception = null) => input.Complete(exception);

        public override ValueTask CompleteAsync(Exception? exception = null) => input.CompleteAsync(exception);

        private async ValueTask<ReadResult> ReadCheckedAsync(CancellationToken cancellationToken)
        {
            await check.ConfigureAwait(false);
            return await input.ReadAsync(cancellationToken).ConfigureAwait(false);
        }
    }
}
