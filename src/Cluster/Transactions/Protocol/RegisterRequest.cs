using Cluster.Registers;

namespace Cluster.Transactions.Protocol;

/// <summary>A transaction's request to a register.</summary>
/// <param name="Kind">The kind of request.</param>
/// <param name="Register">The register's name.</param>
/// <param name="Expected">The version that was read, or null to accept any version.</param>
/// <param name="Value">The value to write, or null to delete the register.</param>
/// <param name="TimeToLive">The lifetime of the value.</param>
/// <param name="IsCommitted">With <see cref="RegisterRequestKind.Settle"/>: true to commit, false to abort.</param>
internal sealed record RegisterRequest(
    RegisterRequestKind Kind, string Register, RegisterVersion? Expected, byte[]? Value, TimeSpan? TimeToLive, bool IsCommitted = false);
