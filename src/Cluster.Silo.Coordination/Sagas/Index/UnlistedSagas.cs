using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Registers.Typing;
using Cluster.Sagas;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Sagas.Protocol;
using Microsoft.Extensions.Logging;
using Orleans.Serialization;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>
/// Finds the sagas whose silo died before it sent their index entries. Each stored record is in a quorum of replicas, so one of their silos
/// has seen it. Each silo names the sagas that it has seen to their shards, which add those that they lack.
/// </summary>
internal sealed class UnlistedSagas : SiloLoop
{
    private const int IdsPerCall = 256;

    /// <summary>An archived record has no steps, state or history, so it is never longer.</summary>
    private const int MaxArchivedBytes = 2048;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    /// <summary>When a saga is named although no silo has left. Its silo may have stored it after it was declared dead.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(2);

    /// <summary>The sagas that are neither named nor archived, each with the time at which it was first seen.</summary>
    private readonly Dictionary<string, long> _seen = new(StringComparer.Ordinal);
    private readonly IGrainFactory _grains;
    private readonly IClusterMembershipService _membership;
    private readonly Serializer _serializer;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly LoopPause _pause;

    /// <summary>The sagas that were seen before this time are due.</summary>
    private long _changedAt;

    public UnlistedSagas(
        ConvergentReplicas replicas, IGrainFactory grains, IClusterMembershipService membership, Serializer serializer, TimeProvider time,
        ILogger<SagaGrain> logger, IFatalErrorHandler fatal)
        : base(fatal)
    {
        (_grains, _membership, _serializer, _time, _logger) = (grains, membership, serializer, time, logger);
        _pause = new LoopPause(CheckInterval, time);
        replicas.Learned += OnRegisterChanged;
    }

    protected override Task RunAsync(CancellationToken stopping) => Task.WhenAll(WatchSilosAsync(stopping), NameSagasAsync(stopping));

    private async Task WatchSilosAsync(CancellationToken stopping)
    {
        await foreach (var _ in _membership.MembershipUpdates.Select(snapshot => snapshot.Version).Distinct().WithCancellation(stopping))
        {
            Volatile.Write(ref _changedAt, _time.GetTimestamp());
            _pause.Signal();
        }
    }

    private async Task NameSagasAsync(CancellationToken stopping)
    {
        while (true)
        {
            await _pause.WaitAsync(LongestWait / 2, stopping);
            var named = await Task.WhenAll(TakeDue().GroupBy(SagaShards.Of).Select(shard => TryNameAsync(shard.Key, shard, stopping)));
            if (named.Contains(false))
            {
                await Task.Delay(RetryPause, _time, stopping);
                _pause.Signal();
            }
        }
    }

    private async Task<bool> TryNameAsync(int shard, IEnumerable<string> sagas, CancellationToken stopping)
    {
        var hasNamedAll = true;
        foreach (var ids in sagas.Chunk(IdsPerCall))
        {
            try
            {
                await _grains.GetGrain<ISagaShardGrain>(shard).RecoverAsync(ids, stopping).WaitAsync(stopping);
            }
            catch (Exception e)
            {
                // The shard may be moving or full, or its registers may have no quorum.
                stopping.ThrowIfCancellationRequested();
                _logger.IndexFailed(e, shard);
                hasNamedAll = false;
                lock (_seen)
                    Array.ForEach(ids, id => _seen[id] = 0);
            }
        }

        return hasNamedAll;
    }

    private List<string> TakeDue()
    {
        lock (_seen)
        {
            List<string> due = [.. _seen.Where(saga => IsDue(saga.Value)).Select(saga => saga.Key)];
            due.ForEach(id => _seen.Remove(id));
            return due;
        }

        bool IsDue(long seenAt) => seenAt <= Volatile.Read(ref _changedAt) || _time.GetElapsedTime(seenAt) > LongestWait;
    }

    private void OnRegisterChanged(string register, ValueView value)
    {
        if (!register.StartsWith(ReservedNames.Sagas, StringComparison.Ordinal))
            return;

        var (id, isDone) = (register[ReservedNames.Sagas.Length..], !value.IsPresent || IsArchived(value.Value));
        lock (_seen)
            _ = isDone ? _seen.Remove(id) : _seen.TryAdd(id, _time.GetTimestamp());
    }

    private bool IsArchived(ReadOnlySpan<byte> stored)
    {
        // Only a settled record has an expiry.
        if (stored.Length > MaxArchivedBytes || StoredValue.EndMilliseconds(stored) is null)
            return false;

        try
        {
            var record = StoredValue.Unwrap(stored.ToArray(), DateTimeOffset.MinValue);
            return TypedValue.Read<SagaRecord>(_serializer, record).ArchivePage is not null;
        }
        catch (RegisterTypeException)
        {
            // A damaged record must not stop its replica. Its shard reports it.
            return false;
        }
    }
}
