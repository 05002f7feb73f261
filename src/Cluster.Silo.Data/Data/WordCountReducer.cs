namespace Cluster.Data;

/// <summary>A reducer that sums the values of a key. The job fails if a sum overflows 64 bits.</summary>
public sealed class WordCountReducer : Reducer
{
    /// <summary>Adds two counts of a word.</summary>
    /// <exception cref="OverflowException">The sum does not fit in 64 bits.</exception>
    public override long Reduce(ReadOnlySpan<byte> key, long left, long right) => checked(left + right);
}
