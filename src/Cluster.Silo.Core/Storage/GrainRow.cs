namespace Cluster.Silo.Storage;

/// <summary>A grain storage row as a backup stores it, without service ID and version. See <see cref="GrainRowKey"/>.</summary>
/// <param name="State">The state's name.</param>
/// <param name="Owner">Null or empty for a state of format 1, see <see cref="GrainRows"/>.</param>
/// <param name="TypeHash">The hash of the state's name.</param>
/// <param name="IdHash">The hash of the grain key.</param>
/// <param name="N0">The first half of a GUID key.</param>
/// <param name="N1">The second half of a GUID key, or a number.</param>
/// <param name="Extension">The key's text.</param>
/// <param name="Payload">The serialized state; null when it was cleared.</param>
internal sealed record GrainRow(string State, string? Owner, int TypeHash, int IdHash, long N0, long N1, string Extension, byte[]? Payload);
