using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>An item's committed value. Its version is the ID of the session that wrote it, which is never reused.</summary>
internal readonly record struct CommittedItem(byte[]? Value, SessionId Version);
