namespace Cluster.Data.Pipelines;

/// <summary>Receives a dataset's items one at a time. Chained receivers run consecutive operators in a single loop.</summary>
internal abstract class Receiver<T>
{
    public abstract void Take(T item);

    /// <summary>Called after the last item, once for each input of the dataset.</summary>
    public abstract void Complete();
}

/// <summary>A receiver that accepts UTF-8 without allocating strings.</summary>
internal interface IUtf8Receiver
{
    /// <summary>Receives valid UTF-8, with the same effect as the equivalent string.</summary>
    void Take(ReadOnlySpan<byte> text);
}
