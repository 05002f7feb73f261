namespace Cluster.Registers;

/// <summary>The result of a successful write.</summary>
/// <param name="Version">The version assigned to the value.</param>
/// <param name="Replica">The name of the silo that performed the write.</param>
public sealed record RegisterWrite(RegisterVersion Version, string Replica);
