namespace Cluster.Data.Pipelines;

/// <summary>Checks that a pipeline's items and keys can be serialized, by connecting it in a dry run before it starts.</summary>
internal static class PipelineCheck
{
    /// <exception cref="ArgumentException">A type of the pipeline cannot be sent.</exception>
    public static void ThrowIfUnsendable(Node node, string? format)
    {
        try
        {
            var result = new DryResult(format);
            node.Connect(new DryFlow(result), result);
        }
        catch (CannotTravelException e)
        {
            throw new ArgumentException(
                $"{TypeNames.AsSubject(e.Type)}, which the pipeline works with, cannot be "
                    + $"{(format is null ? "sent between silos" : "sent between silos or written")}: {e.Reason}",
                e);
        }
    }

    private sealed class DryFlow(DryResult result) : Flow
    {
        public override void Connect<T>(Node<T> node, Receiver<T> next)
        {
            if (node is GatheringNode<T> gathering)
            {
                gathering.Drain(this, next);
                gathering.Feed(this, new DryOutput());
            }
            else
            {
                node.Connect(this, next);
            }
        }

        public override Receiver<T> WriteTable<T>(MapOutput files) => result.Open<T>();

        public override void Read<T>(SourceNode<T> source, Receiver<T> next)
        {
        }
    }

    private sealed class DryOutput : MapOutput
    {
        public override void Emit(ReadOnlySpan<byte> key, long value)
        {
        }
    }

    private sealed class DryResult(string? format) : ResultSink
    {
        public override Receiver<T> Open<T>()
        {
            ItemFormats.Check<T>(format);
            return new DryReceiver<T>();
        }
    }

    private sealed class DryReceiver<T> : Receiver<T>
    {
        public override void Take(T item)
        {
        }

        public override void Complete()
        {
        }
    }
}
