namespace Cluster.Locks.Protocol;

/// <summary>Receives a claim's events. Callbacks run inside the link, so they must be quick and must not call the link.</summary>
internal interface IClaimListener
{
    /// <summary>The claim is waiting in the queue.</summary>
    void Queued(Claim claim);

    /// <summary>The claim or its upgrade was granted. An upgrade gets a new token.</summary>
    void Granted(Claim claim);

    /// <summary>The claim was refused and has ended. For a held claim, only its upgrade was refused.</summary>
    void Refused(Claim claim, LockReason reason, string? detail);

    /// <summary>The lock was lost, and the claim has ended.</summary>
    void Lost(Claim claim, LockReason reason, string? detail);

    /// <summary>The lock that the claim holds has a waiter.</summary>
    void Contended(Claim claim);

    /// <summary>The claim received <paramref name="count"/> more tokens, starting at <paramref name="first"/>.</summary>
    void MoreTokens(Claim claim, long first, int count);
}
