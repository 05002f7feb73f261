using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary>A receiver that passes each item to a function.</summary>
internal sealed class ActionReceiver<T>(Action<T> take) : Receiver<T>
{
    public override void Take(T item) => take(item);

    public override void Complete()
    {
    }
}
