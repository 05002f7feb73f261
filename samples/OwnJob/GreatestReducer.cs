using Cluster.Data;

namespace OwnJob;

/// <summary>Keeps the maximum value of each key. A reducer also runs as the combiner, so it must be associative and commutative.</summary>
public sealed class GreatestReducer : Reducer
{
    /// <inheritdoc />
    public override long Reduce(ReadOnlySpan<byte> key, long left, long right) => Math.Max(left, right);
}
