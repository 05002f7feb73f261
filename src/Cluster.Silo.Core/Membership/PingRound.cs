using Orleans.Runtime;

namespace Cluster.Silo.Membership;

/// <summary>
/// Chooses the peers that a silo pings. While all answer, those are its successor on a ring and one of the others in turn. Any group
/// that fails has a member whose predecessor is outside the group, and that silo warns the rest.
/// </summary>
internal static class PingRound
{
    private const int Watched = 2;

    /// <returns>The peers, and for each whether to warn all silos if its answer is late.</returns>
    public static IEnumerable<(SiloAddress Silo, bool Warns)> Choose(SiloAddress local, PeerView view, long round)
    {
        var ring = view.Peers.Where(peer => peer.IsActive).Select(peer => peer.Address)
            .OrderBy(silo => silo.CompareTo(local) < 0).ThenBy(silo => silo).ToList();
        if (ring.Count <= Watched)
            return view.Peers.Select(peer => (peer.Address, false));

        // Whether a silo is in a minority depends on all its peers.
        var (isCalm, successor, other) = (view.AllPeersRespond, ring[0], ring[1 + (int)(round % (ring.Count - 1))]);
        return
            from peer in view.Peers
            let isWatched = peer.Address.Equals(successor) || (isCalm && peer.Address.Equals(other))
            where isWatched || !isCalm || !peer.IsActive
            select (peer.Address, isWatched);
    }
}
