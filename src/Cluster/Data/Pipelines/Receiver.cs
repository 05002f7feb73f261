namespace Cluster.Data.Pipelines;

/// <summary>Takes the items of a dataset one by one: what a node's function does with them, and all that follows it, in one loop.</summary>
internal abstract class Receiver<T>
{
    public abstract void Take(T item);

    /// <summary>Called after the last item; of a dataset with several inputs, once for each.</summary>
    public abstract void Complete();
}

/// <summary>A receiver of text that needs no string.</summary>
internal interface IUtf8Receiver
{
    /// <summary>Takes a text as valid UTF-8, with the same effect as its string would have.</summary>
    void Take(ReadOnlySpan<byte> text);
}
