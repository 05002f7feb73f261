using Orleans.Runtime;

namespace Cluster.Silo.Membership;

/// <summary>The result of this silo's latest ping of a peer.</summary>
internal enum PingResult
{
    /// <summary>The first ping is in flight.</summary>
    Unknown,

    Answers,

    /// <summary>Its machine accepts connections, but the process does not answer: it is paused or overloaded.</summary>
    Silent,

    /// <summary>Its machine does not respond, or a firewall rejects. A network partition and a power failure look the same.</summary>
    Unreachable,

    /// <summary>Its machine refuses connections to the port: the process has ended.</summary>
    Refuses,
}

/// <summary>Another silo that is active or joining. Times are timestamps of the <see cref="TimeProvider"/>.</summary>
internal sealed record Peer(string Name, SiloAddress Address, bool IsActive)
{
    public PingResult Ping { get; init; }

    /// <summary>When it last answered.</summary>
    public long LastSeenAt { get; init; }

    /// <summary>When the first ping since that answer was found late; null while none is.</summary>
    public long? LateSince { get; init; }

    /// <summary>A silo becomes active only after it has reached all others, so the pings that it missed before no longer count.</summary>
    public Peer Activate() =>
        IsActive ? this : this with { IsActive = true, Ping = Ping == PingResult.Answers ? Ping : PingResult.Unknown, LateSince = null };
}

/// <summary>A snapshot of a silo's peers and their reachability.</summary>
internal sealed class PeerView(string localName, IReadOnlyList<Peer> peers)
{
    public IReadOnlyList<Peer> Peers => peers;

    /// <summary>The names of the active silos that are unreachable over the network.</summary>
    public HashSet<string> Unreachable { get; } = [.. peers
        .Where(peer => peer is { IsActive: true, Ping: PingResult.Unreachable } && !IsReplaced(peer, localName, peers))
        .Select(peer => peer.Name)];

    /// <summary>Whether a network partition separates this silo from a majority. Peers that are merely slow do not count.</summary>
    public bool IsCutOff => Unreachable.Count > 0 && Unreachable.Count * 2 >= 1 + peers.Count(peer => peer.IsActive);

    /// <summary>Whether every active peer has answered its last ping.</summary>
    public bool AllPeersRespond => peers.All(peer => peer is { IsActive: false } or { Ping: PingResult.Answers, LateSince: null });

    /// <summary>Whether more silos may be alive without answering than there are on this side.</summary>
    public bool IsMinority => IsOutnumbered(peer => peer.Ping is PingResult.Answers or PingResult.Unknown);

    /// <summary>Whether this silo and the peers that answer are more than half of the active silos.</summary>
    public bool HasMajority =>
        (1 + peers.Count(peer => peer is { IsActive: true, Ping: PingResult.Answers })) * 2 > 1 + peers.Count(peer => peer.IsActive);

    /// <summary>Whether a peer has certainly exited: its port is closed, or a newer silo has its name.</summary>
    public bool HasEnded(Peer peer) =>
        peer.Ping == PingResult.Refuses || (peer.Ping != PingResult.Answers && IsReplaced(peer, localName, peers));

    /// <summary>
    /// Whether the silos that have responded since a peer stopped responding are at least as many as the rest. Earlier responses do not
    /// count, because a partition is detected one peer at a time. A tie passes, so that one of two silos can survive. The membership table
    /// picks the winner.
    /// </summary>
    public bool Outnumbers(Peer suspect) =>
        suspect.Ping is PingResult.Silent or PingResult.Unreachable
        && !IsOutnumbered(peer => peer.Ping == PingResult.Answers && peer.LastSeenAt > suspect.LateSince);

    private static bool IsReplaced(Peer peer, string localName, IReadOnlyList<Peer> peers) => peer.Name == localName || peers.Any(
        other => other.Name == peer.Name && other.Ping == PingResult.Answers && other.Address.Generation > peer.Address.Generation);

    private bool IsOutnumbered(Func<Peer, bool> isOnThisSide) =>
        peers.Count(peer => peer.IsActive && !isOnThisSide(peer) && !HasEnded(peer)) > 1 + peers.Count(isOnThisSide);
}
