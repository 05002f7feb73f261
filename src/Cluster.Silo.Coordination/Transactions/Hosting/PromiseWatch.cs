using System.Runtime.InteropServices;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Layout;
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
    private const int WakeBatchSize = 512;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan IdlePause = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a live silo's record may stay unchanged beyond the lazy write delay. After that, the participant is assumed to have left
    /// the silo without completing its last write.
    /// </summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(1.5);

    /// <summary>How long the other replicas' silos wait before they act as a fallback for the record's home.</summary>
    private static readonly TimeSpan FallbackDelay = TimeSpan.FromMilliseconds(800);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();

    /// <summary>Keyed by the name of the record's register.</summary>
    private readonly Dictionary<string, TrackedRecord> _tracked = new(StringComparer.Ordinal);
    private readonly ReplicaHosts _hosts;
    private readonly RegisterHomes _homes;
    private readonly IGrainFactory _grains;
    private readonly IClusterMembershipService _membership;
    private readonly TimeProvider _time;
    private readonly TimeSpan _inDoubtTimeout;
    private readonly LoopPause _pause;

    public PromiseWatch(
        ConvergentReplicas replicas, ReplicaHosts hosts, RegisterHomes homes, IGrainFactory grains, IClusterMembershipService membership,
        IOptions<ClusterTransactionsOptions> options, TimeProvider time, IFatalErrorHandler fatal)
        : base(fatal)
    {
        (_hosts, _homes, _grains, _membership, _time) = (hosts, homes, grains, membership, time);
        _inDoubtTimeout = options.Value.LazyWrite + GracePeriod;
        _pause = new LoopPause(CheckInterval, time);
        replicas.Learned += OnRegisterChanged;
    }

    /// <summary>
    /// Lists the participants that have had promises for at least the given time, except those whose records were last written by one of
    /// the given silos (<see cref="RecordOwners.Of"/>).
    /// </summary>
    public IReadOnlyList<string> OlderThan(TimeSpan age, IReadOnlySet<int> silos)
    {
        lock (_gate)
        {
            return
            [
                .. _tracked.Where(tracked => _time.GetElapsedTime(tracked.Value.Since) >= age && !silos.Contains(tracked.Value.Silo))
                    .Select(tracked => ParticipantOf(tracked.Key)),
            ];
        }
    }

    private bool IsIdle
    {
        get
        {
            lock (_gate)
                return _tracked.Count == 0;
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

    private void OnRegisterChanged(string register, ValueView value)
    {
        if (!register.StartsWith(ParticipantStore.Prefix, StringComparison.Ordinal))
            return;
        var stored = value.AsArray();
        if (!StoredValue.HasBytes(stored, ParticipantRecordCodec.HasPromises))
        {
            lock (_gate)
                _tracked.Remove(register);
            return;
        }

        var (now, silo) = (_time.GetTimestamp(), RecordOwners.SiloOf(StoredValue.Read(stored, ParticipantRecordCodec.OwnerOf)));
        lock (_gate)
        {
            ref var tracked = ref CollectionsMarshal.GetValueRefOrAddDefault(_tracked, register, out var isAcknowledged);
            tracked = isAcknowledged
                ? tracked with { ChangedAt = now, Silo = silo, LeftAt = silo == tracked.Silo ? tracked.LeftAt : null }
                : new TrackedRecord(now, now, silo);
        }

        _pause.Signal();
    }

    private void Wake()
    {
        var living = _membership.CurrentSnapshot.Members.Values.Where(member => member.Status is not (SiloStatus.Dead or SiloStatus.None))
            .Select(member => RecordOwners.Of(member.SiloAddress)).ToHashSet();
        foreach (var register in TakeDue(living, _homes.All()))
        {
            var participant = _grains.GetGrain(GrainId.Parse(ParticipantOf(register), null));
            participant.AsReference<ITransactionParticipantExtension>().WakeAsync().Ignore();
        }
    }

    /// <summary>The records whose participants are to be woken now.</summary>
    private List<string> TakeDue(HashSet<int> living, string[] homes)
    {
        var (now, due) = (_time.GetTimestamp(), new List<string>());
        lock (_gate)
        {
            foreach (var (register, seen) in _tracked)
            {
                var isCommitted = living.Contains(seen.Silo);
                if (isCommitted && _time.GetElapsedTime(seen.ChangedAt, now) < _inDoubtTimeout)
                    continue;
                ref var tracked = ref CollectionsMarshal.GetValueRefOrNullRef(_tracked, register);
                if (!isCommitted)
                    tracked.LeftAt ??= now;
                if (tracked.WokenAt is { } last && _time.GetElapsedTime(last, now) < RetryInterval)
                    continue;
                if (tracked.LeftAt is { } left && _time.GetElapsedTime(left, now) < FallbackDelay
                    && homes[RegisterShards.Of(register)] != _hosts.Local)
                {
                    continue;
                }
                tracked.WokenAt = now;
                due.Add(register);
                if (due.Count == WakeBatchSize)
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
    private record struct TrackedRecord(long Since, long ChangedAt, int Silo, long? LeftAt = null, long? WokenAt = null);
}
