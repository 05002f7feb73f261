namespace Cluster.Data;

/// <summary>
/// Combines the values of a key, both on the map side (as a combiner) and in the reduce partition. The operation must be associative and
/// commutative, because the order and grouping of the values are undefined.
/// </summary>
public abstract class Reducer
{
    /// <summary>Receives the job's settings. Called once, before the first call to <see cref="Reduce"/>.</summary>
    public virtual void Configure(IReadOnlyDictionary<string, string> settings)
    {
    }

    /// <summary>Combines two values of a key into one.</summary>
    public abstract long Reduce(ReadOnlySpan<byte> key, long left, long right);
}
