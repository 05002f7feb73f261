using Cluster.Data;

namespace Cluster.Silo.Data.Pairs;

/// <summary>A shuffle that a task writes to.</summary>
/// <param name="Reducer">Folds the values of a key.</param>
/// <param name="Place">The partitioner, or null to partition by the whole key.</param>
internal sealed record ShuffleTarget(Reducer Reducer, PlacePair? Place);

/// <summary>The partition of a pair, whose key has this hash.</summary>
internal delegate int PlacePair(ReadOnlySpan<byte> key, uint hash, int partitions);
