namespace Cluster.Data.Pipelines;

/// <summary>
/// Keeps pairs out of a shuffle in which only the least pair of each prefix matters. It is a cache of fixed size, so several pairs of one
/// prefix may get through. The least one always does.
/// </summary>
internal sealed class LeastPairs(MapOutput output)
{
    private const int Slots = 4096;
    private const int MaxCachedLength = 2048;
    private RowWriter?[]? _kept;

    /// <summary>Adds a pair. No prefix may be the beginning of another.</summary>
    public void Add(ReadOnlySpan<byte> key, int prefixLength)
    {
        var hash = default(HashCode);
        hash.AddBytes(key[..prefixLength]);
        var kept = (_kept ??= new RowWriter?[Slots])[hash.ToHashCode() & (Slots - 1)] ??= new RowWriter();
        var isRival = kept.Written.StartsWith(key[..prefixLength]);
        if (isRival && kept.Written.SequenceCompareTo(key) < 0)
            return;

        if (key.Length > MaxCachedLength)
        {
            output.Emit(key, 1);
            return;
        }

        if (!isRival)
            Emit(kept);

        kept.Length = 0;
        kept.Write(key);
    }

    /// <summary>Emits the pairs that are still in the cache.</summary>
    public void Flush()
    {
        Array.ForEach(_kept ?? [], Emit);
        _kept = null;
    }

    private void Emit(RowWriter? kept)
    {
        if (kept is { Length: > 0 })
            output.Emit(kept.Written, 1);
    }
}
