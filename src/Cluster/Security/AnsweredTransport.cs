using System.IO.Pipelines;

namespace Cluster.Security;

/// <summary>A connection that reports the first bytes from the other side.</summary>
internal sealed class AnsweredTransport(IDuplexPipe inner, Action answered) : IDuplexPipe
{
    public PipeReader Input { get; } = new Reader(inner.Input, answered);

    public PipeWriter Output => inner.Output;

    private sealed class Reader(PipeReader inner, Action answered) : PipeReader
    {
        private bool _isAnswered;

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
            _isAnswered ? inner.ReadAsync(cancellationToken) : ReadFirstAsync(cancellationToken);

        public override bool TryRead(out ReadResult result)
        {
            var hasRead = inner.TryRead(out result);
            if (hasRead)
                Look(result);

            return hasRead;
        }

        public override void AdvanceTo(SequencePosition consumed) => inner.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => inner.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => inner.CancelPendingRead();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);

        private async ValueTask<ReadResult> ReadFirstAsync(CancellationToken cancellationToken)
        {
            var result = await inner.ReadAsync(cancellationToken).ConfigureAwait(false);
            Look(result);
            return result;
        }

        private void Look(ReadResult result)
        {
            if (!_isAnswered && !result.Buffer.IsEmpty)
            {
                _isAnswered = true;
                answered();
            }
        }
    }
}
