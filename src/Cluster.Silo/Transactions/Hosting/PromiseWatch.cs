using System.Runtime.InteropServices;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Transactions.Durability;
using Cluster.Transactions.Calling;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>
/// Tracks the records with promises in this silo's replicas, and wakes the participants of orphaned ones. While its silo is alive, the
/// activation that wrote a record resolves its promises, and may know more than the record shows. After that silo dies, the participant
/// might never be called again. Waking an active participant is harmless, so silos need not coordinate.
/// </summary>
internal sealed class PromiseWatch : SiloLoop
{
    private const int WokenAtOnce = 512;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan IdlePause = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a live silo's record may stay unchanged beyond the lazy write delay. After that, the participant is assumed to have left
    /// the silo without completing its last write.
    /// </summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(1.5);

    /// <summary>How long the other replicas' silos wait before they act as a fallback for the record's home.</summary>
    private static readonly TimeSpan LaterBy = TimeSpan.FromMilliseconds(800);

    private static readonly TimeSpan AgainAfter = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();

    /// <summary>Keyed by the name of the record's register.</summary>
    private readonly Dictionary<string, Standing> _standing = new(StringComparer.Ordinal);
    private readonly ReplicaHosts _hosts;
    private readonly RegisterHomes _homes;
    private readonly IGrainFactory _grains;
    private readonly IClusterMembershipService _membership;
    private readonly TimeProvider _time;
    private readonly TimeSpan _patience;
    private readonly LoopPause _pause;

    public PromiseWatch(
        ConvergentReplicas replicas, ReplicaHosts hosts, RegisterHomes homes, IGrainFactory grains, IClusterMembershipService membership,
        IOptions<ClusterTransactionsOptions> options, TimeProvider time, IFatalErrorHandler fatal)
        : base(fatal)
    {
        (_hosts, _homes, _grains, _membership, _time) = (hosts, homes, grains, membership, time);
        _patience = options.Value.LazyWrite + GracePeriod;
        _pause = new LoopPause(CheckInterval, time);
        replicas.Learned += Learn;
    }

    /// <summary>
    /// Lists the participants that have had promises for at least the given time, except those whose records were last written by one of
    /// the given silos (<see cref="RecordOwners.Of"/>).
    /// </summary>
    public IReadOnlyList<string> OlderThan(TimeSpan age, IReadOnlySet<int> silos)
    {
        lock (_gate)
            return
            [
                .. _standing.Where(standing => _time.GetElapsedTime(standing.Value.Since) >= age && !silos.Contains(standing.Value.Silo))
                    .Select(standing => ParticipantOf(standing.Key)),
            ];
    }

    private bool IsIdle
    {
        get
        {
            lock (_gate)
                return _standing.Count == 0;
        }
    }

    protected override async Task RunAsync(CancellationToken stopping)
    {
        await _pause.WaitForFirstUseAsync(stopping);
        while (true)
        {
            await _pause.WaitAsync(IsIdle ? IdlePause : CheckInterval, stopping);
            if (!IsIdle)
                Wake();
        }
    }

    private static string ParticipantOf(string register) => register[ParticipantStore.Prefix.Length..];

    private void Learn(string register, byte[]? stored)
    {
        if (!register.StartsWith(ParticipantStore.Prefix, StringComparison.Ordinal))
            return;
        if (!StoredValue.HasBytes(stored, ParticipantRecordCodec.HasPromises))
        {
            lock (_gate)
                _standing.Remove(register);
            return;
        }

        var (now, silo) = (_time.GetTimestamp(), RecordOwners.SiloOf(StoredValue.Read(stored, ParticipantRecordCodec.OwnerOf)));
        lock (_gate)
        {
            ref var standing = ref CollectionsMarshal.GetValueRefOrAddDefault(_standing, register, out var isKnown);
            standing = isKnown
                ? standing with { ChangedAt = now, Silo = silo, LeftAt = silo == standing.Silo ? standing.LeftAt : null }
                : new Standing(now, now, silo);
        }

        _pause.Tell();
    }

    private void Wake()
    {
        var living = _membership.CurrentSnapshot.Members.Values.Where(member => member.Status is not (SiloStatus.Dead or SiloStatus.None))
            .Select(member => RecordOwners.Of(member.SiloAddress)).ToHashSet();
        foreach (var register in TakeDue(living, _homes.All()))
            _grains.GetGrain(GrainId.Parse(ParticipantOf(register))).AsReference<ITransactionParticipantExtension>().WakeAsync().Ignore();
    }

    /// <summary>The records whose participants are to be woken now.</summary>
    private List<string> TakeDue(HashSet<int> living, string[] homes)
    {
        var (now, due) = (_time.GetTimestamp(), new List<string>());
        lock (_gate)
        {
            foreach (var (register, seen) in _standing)
            {
                var isKept = living.Contains(seen.Silo);
                if (isKept && _time.GetElapsedTime(seen.ChangedAt, now) < _patience)
                    continue;
                ref var standing = ref CollectionsMarshal.GetValueRefOrNullRef(_standing, register);
                if (!isKept)
                    standing.LeftAt ??= now;
                if (standing.WokenAt is { } last && _time.GetElapsedTime(last, now) < AgainAfter)
                    continue;
                if (standing.LeftAt is { } left && _time.GetElapsedTime(left, now) < LaterBy
                    && homes[RegisterShards.Of(register)] != _hosts.Local)
                    continue;
                standing.WokenAt = now;
                due.Add(register);
                if (due.Count == WokenAtOnce)
                    break;
            }
        }

        return due;
    }

    /// <param name="Since">When the record was first seen with promises.</param>
    /// <param name="ChangedAt">When it was last written, as far as this silo knows.</param>
    /// <param name="Silo">The silo that wrote it.</param>
    /// <param name="LeftAt">When that silo was first seen to be gone.</param>
    /// <param name="WokenAt">When this silo woke the participant last.</param>
    private record struct Standing(long Since, long ChangedAt, int Silo, long? LeftAt = null, long? WokenAt = null);
}
