namespace Cluster.Silo.Storage;

/// <summary>A grain's stored state and its version.</summary>
/// <param name="Payload">The serialized state, or null when it was cleared.</param>
/// <param name="Version">Changes with each write.</param>
internal sealed record StoredGrainState(byte[]? Payload, int Version);
