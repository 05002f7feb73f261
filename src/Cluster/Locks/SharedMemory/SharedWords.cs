namespace Cluster.Locks.SharedMemory;

/// <summary>
/// 64-bit words shared by several processes. Each operation is sequentially consistent, and atomic even if its process is killed.
/// </summary>
internal abstract class SharedWords
{
    public abstract long Read(int word);

    public abstract void Write(int word, long value);

    /// <summary>Compare-and-swap. Returns false if the word had a different value.</summary>
    public abstract bool TryReplace(int word, long from, long to);

    /// <summary>Increments a word and returns the new value.</summary>
    public abstract long Increment(int word);
}
