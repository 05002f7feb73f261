using Orleans.Runtime;

namespace Cluster.Silo.Membership;

/// <summary>What this silo last found when it pinged a peer.</summary>
internal enum Reach
{
    /// <summary>The first ping is under way.</summary>
    Unknown,

    Answers,

    /// <summary>Its machine accepts connections, but the process does not answer: it is paused or overloaded.</summary>
    Silent,

    /// <summary>Its machine does not answer, or a firewall rejects. A cut network and a machine without power look the same.</summary>
    Unreachable,

    /// <summary>Its machine refuses connections to the port: the process has ended.</summary>
    Refuses,
}

/// <summary>Another silo that is active or joining. Times are timestamps of the <see cref="TimeProvider"/>.</summary>
internal sealed record Peer(string Name, SiloAddress Address, bool IsActive)
{
    public Reach Reach { get; init; }

    /// <summary>When it last answered.</summary>
    public long HeardAt { get; init; }

    /// <summary>When the first ping since that answer was found late; null while none is.</summary>
    public long? LateSince { get; init; }

    /// <summary>A silo becomes active only after it has reached all others, so the pings that it missed before no longer count.</summary>
    public Peer Activate() =>
        IsActive ? this : this with { IsActive = true, Reach = Reach == Reach.Answers ? Reach : Reach.Unknown, LateSince = null };
}

/// <summary>The peers of a silo at one moment, and what follows from them.</summary>
internal sealed class PeerView(string localName, IReadOnlyList<Peer> peers)
{
    public IReadOnlyList<Peer> Peers => peers;

    /// <summary>The names of the active silos to which the network has no way.</summary>
    public HashSet<string> Unreachable { get; } = [.. peers
        .Where(peer => peer is { IsActive: true, Reach: Reach.Unreachable } && !IsReplaced(peer, localName, peers))
        .Select(peer => peer.Name)];

    /// <summary>Whether the network keeps this silo from a majority. A peer that is only slow never makes it so.</summary>
    public bool IsCutOff => Unreachable.Count > 0 && Unreachable.Count * 2 >= 1 + peers.Count(peer => peer.IsActive);

    /// <summary>Whether every active peer has answered its last ping.</summary>
    public bool IsCalm => peers.All(peer => peer is { IsActive: false } or { Reach: Reach.Answers, LateSince: null });

    /// <summary>Whether more silos may be alive without answering than there are on this side.</summary>
    public bool IsMinority => IsOutnumbered(peer => peer.Reach is Reach.Answers or Reach.Unknown);

    /// <summary>Whether a peer has surely ended: its port is closed, or a later silo has its name.</summary>
    public bool HasEnded(Peer peer) => peer.Reach == Reach.Refuses || (peer.Reach != Reach.Answers && IsReplaced(peer, localName, peers));

    /// <summary>
    /// Whether the silos that have answered since a peer fell silent are at least as many as the others. Earlier answers do not count:
    /// a cut is noticed for one peer after the other. A tie passes, or one of two silos could never go on; the table picks the winner.
    /// </summary>
    public bool Outnumbers(Peer suspect) =>
        suspect.Reach is Reach.Silent or Reach.Unreachable
        && !IsOutnumbered(peer => peer.Reach == Reach.Answers && peer.HeardAt > suspect.LateSince);

    private static bool IsReplaced(Peer peer, string localName, IReadOnlyList<Peer> peers) => peer.Name == localName || peers.Any(
        other => other.Name == peer.Name && other.Reach == Reach.Answers && other.Address.Generation > peer.Address.Generation);

    private bool IsOutnumbered(Func<Peer, bool> isOnThisSide) =>
        peers.Count(peer => peer.IsActive && !isOnThisSide(peer) && !HasEnded(peer)) > 1 + peers.Count(isOnThisSide);
}
