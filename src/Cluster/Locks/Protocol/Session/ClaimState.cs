namespace Cluster.Locks.Protocol;

/// <summary>The state of a claim on the client.</summary>
internal enum ClaimState : byte
{
    /// <summary>Requested, but not yet granted under a valid lease.</summary>
    Waiting,

    /// <summary>Granted under a valid lease.</summary>
    Held,

    /// <summary>Released, refused, canceled or lost.</summary>
    Ended,
}
