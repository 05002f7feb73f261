using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Promises;

/// <summary>A transaction's promise (prepared write) as stored in a register.</summary>
/// <param name="Promise">The promise's ID.</param>
/// <param name="At">The register version that stored the promise. No other promise has the same one.</param>
/// <param name="After">The register's value if the transaction commits; null for a deletion.</param>
internal sealed record PendingChange(RegisterPromise Promise, Carstamp At, byte[]? After);
