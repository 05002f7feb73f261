using System.Collections.Concurrent;
using Cluster.Silo.Health;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Cluster.Silo.Membership;

/// <summary>
/// Decides whether this silo may vote against another. Orleans needs only half of the silos whose heartbeats in the table are fresh,
/// so one silo beside the store would evict all that are cut off from it. Decision 60 has the rules.
/// </summary>
internal sealed partial class EvictionGuard(
    PeerWatch peers,
    MembershipStoreWatch store,
    IClusterMembershipService membership,
    ILocalSiloDetails local,
    IOptions<ClusterMembershipOptions> options,
    IOptions<ClusterSiloOptions> own,
    IQuorumStatus quorum,
    TimeProvider time,
    ILogger<EvictionGuard> logger)
{
    private const int NeededSiloFactor = 20;

    private readonly ConcurrentDictionary<SiloAddress, bool> _loggedJoiners = new();
    private string? _logged;

    /// <summary>
    /// 6 s by default. After a network partition heals, peers reconnect one by one, and votes that waited for the store are written late.
    /// </summary>
    private TimeSpan Grace => options.Value.ProbeTimeout * 8;

    /// <summary>Whether a row of the membership table may be written as Orleans has changed it.</summary>
    public bool Allows(MembershipEntry row)
    {
        var silo = row.SiloAddress;
        var status = membership.CurrentSnapshot.GetSiloStatus(silo);
        if (silo.Endpoint.Equals(local.SiloAddress.Endpoint) || IsOrder(row) || status is not (SiloStatus.Active or SiloStatus.Joining))
            return true;

        var view = peers.View;
        if (view.Peers.FirstOrDefault(peer => peer.Address.Equals(silo)) is not { } suspect)
            return false;
        if (view.HasEnded(suspect))
            return true;
        if (status == SiloStatus.Joining || !suspect.IsActive)
            return HasFailedToJoin(row);

        peers.Suspect(silo);
        Report(view);

        // An outage that a failover has ended is no sign that a partition is healing, and lock holders cannot wait for the grace period.
        var isStoreCalm = store.SinceOutage >= Grace || store.SinceFailover < Grace * 2;
        var isCalm = peers.SinceMinority >= Grace && isStoreCalm;
        return isCalm && view.Outnumbers(suspect) && !MayBeSlow(view, suspect);
    }

    /// <summary>An eviction ends a slow silo. If the others have no quorum without it, that frees little and prolongs the outage.</summary>
    private bool MayBeSlow(PeerView view, Peer suspect)
    {
        var isNeeded = quorum.Problem is not null || !view.HasMajority;
        return suspect is { Ping: PingResult.Silent, LateSince: { } since }
            && time.GetElapsedTime(since) < own.Value.SilenceTimeout * (isNeeded ? NeededSiloFactor : 1);
    }

    /// <summary>
    /// Whether a program has called <see cref="IClusterMembershipService.TryKill"/>, as Orleans' Kubernetes agent does for a deleted pod.
    /// Orleans lists the silo that evicts as the row's last voter. After a vote it also lists that vote: this silo's own, or, where one
    /// vote is enough, that of the intermediary of an indirect probe, with the same time.
    /// </summary>
    private bool IsOrder(MembershipEntry row) => row is { Status: SiloStatus.Dead, SuspectTimes: [.., var last] votes }
        && votes.Count(vote => vote.Item1.Equals(local.SiloAddress) || vote.Item2 == last.Item2) == 1;

    /// <summary>
    /// A joining silo hosts no grains, so evicting it frees nothing. During a network partition it would be evicted after every restart,
    /// and its supervisor would still be backing off when the partition heals.
    /// </summary>
    private bool HasFailedToJoin(MembershipEntry row)
    {
        if (time.GetUtcNow().UtcDateTime - row.StartTime > options.Value.MaxJoinAttemptTime)
            return true;

        if (_loggedJoiners.TryAdd(row.SiloAddress, true))
            LogJoining(logger, row.SiloName, options.Value.MaxJoinAttemptTime);

        return false;
    }

    private void Report(PeerView view)
    {
        var missing = view.Peers.Where(peer => peer.IsActive && peer.Ping != PingResult.Answers && !view.HasEnded(peer));
        var names = view.IsMinority ? string.Join(", ", missing.Select(peer => peer.Name).Order(StringComparer.Ordinal)) : null;
        if (Interlocked.Exchange(ref _logged, names) != names && names is not null)
            LogMinority(logger, names);
    }

    [LoggerMessage(1, LogLevel.Warning, "This silo is in a minority and does not declare {Silos} dead: they may be alive behind a "
        + "network partition. Repair the network or, if their machines are gone, start them elsewhere")]
    private static partial void LogMinority(ILogger logger, string silos);

    [LoggerMessage(3, LogLevel.Warning, "Silo {Silo} is joining and does not answer. It has {Timeout} to join before it is declared dead")]
    private static partial void LogJoining(ILogger logger, string? silo, TimeSpan timeout);
}
