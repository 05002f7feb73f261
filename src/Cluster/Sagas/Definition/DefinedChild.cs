using Orleans.Serialization;

namespace Cluster.Sagas;

/// <summary>The child saga of a step. Both functions run the user's code.</summary>
/// <param name="Kind">The name of the child's saga class.</param>
/// <param name="State">The type of the child's state.</param>
/// <param name="Start">Computes the child's initial state from the parent's state.</param>
/// <param name="Complete">Computes the parent's new state from its current state and the child's final state.</param>
internal sealed record DefinedChild(
    string Kind, Type State, Func<byte[], Serializer, byte[]> Start, Func<byte[], byte[], Serializer, byte[]> Complete);
