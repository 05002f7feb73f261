namespace Cluster.Silo.Registers.Protocol;

/// <summary>The new value from a read-modify-write; null deletes the register.</summary>
/// <param name="Value">The value.</param>
/// <param name="SkippedVersions">The versions before its own that it uses up, for the earlier changes that it includes.</param>
internal sealed record RegisterChange(byte[]? Value, int SkippedVersions = 0);
