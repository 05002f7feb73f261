namespace Cluster.Silo.Locks.Protocol;

/// <summary>A participant of a barrier.</summary>
/// <param name="Id">The participant's unique ID.</param>
/// <param name="Client">The display name of its process.</param>
/// <param name="HasReached">Whether it has signaled in the current phase.</param>
/// <param name="Withdrawn">Its last withdrawn attempt. Late signals from this or earlier attempts are ignored.</param>
internal sealed record BarrierMember(Guid Id, string Client, bool HasReached, long Withdrawn = 0);
