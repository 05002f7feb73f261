namespace Cluster.Locks;

/// <summary>A holder or waiter, as a node in the wait-for graph.</summary>
/// <param name="Id">
/// The ID of the node. All holds and waits of one <see cref="LockOwner"/> in one process, including its transactions, share an ID. So do
/// those of one transaction without an owner. Any other request has its own ID.
/// </param>
/// <param name="Client">The client's machine name and process ID.</param>
/// <param name="Owner">The name of the owner or transaction, or null if there is none.</param>
/// <param name="Mode">The mode in which the lock is held or requested.</param>
/// <param name="Holds">True for a holder, false for a waiter.</param>
/// <param name="For">How long the party has held the lock or waited for it.</param>
public sealed record LockParty(string Id, string Client, string? Owner, LockMode Mode, bool Holds, TimeSpan For);
