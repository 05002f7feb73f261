namespace Cluster.Silo.Registers.Convergent;

/// <summary>The unique ID of a change: an actor and its sequence number.</summary>
internal readonly record struct Dot(long Actor, long Number)
{
    public ulong Digest => Fingerprint.Combine(Fingerprint.Of(Actor), Fingerprint.Of(Number));
}
