namespace Cluster.Silo.Registers.Protocol;

/// <summary>The new value from a read-modify-write; null deletes the register.</summary>
internal sealed record RegisterChange(byte[]? Value);
