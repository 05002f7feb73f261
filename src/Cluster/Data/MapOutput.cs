namespace Cluster.Data;

/// <summary>
/// Receives the pairs that a <see cref="Mapper"/> emits. Pairs with the same key are combined immediately, within the partition.
/// </summary>
public abstract class MapOutput
{
    /// <summary>Whether pairs can be retracted by negating their values, which requires all of them to be sums.</summary>
    internal virtual bool SupportsRetraction => false;

    /// <summary>Emits a pair. The key is copied. It may be empty, and may be at most 1 MiB long.</summary>
    public abstract void Emit(ReadOnlySpan<byte> key, long value);
}
