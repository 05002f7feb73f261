namespace Cluster.Data;

/// <summary>A reducer that sums the values of a key. The job fails if a sum overflows 64 bits.</summary>
public sealed class WordCountReducer : Reducer
{
    /// <inheritdoc />
    public override long Reduce(ReadOnlySpan<byte> key, long left, long right) => checked(left + right);
}
