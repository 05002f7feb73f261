using System.Collections.Concurrent;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Storage.Log;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Registers.Configuration;

/// <summary>
/// This silo's cached copy of the register map. It may be stale; replicas reject requests from old epochs. A silo that holds registers
/// accepts only the map that they belong to.
/// </summary>
internal sealed class RegisterConfigurations(
    RegisterMapStorage storage, ReplicaStorage replicas, TimeProvider time, ILogger<RegisterConfigurations> logger)
{
    private static readonly TimeSpan MinReadInterval = TimeSpan.FromMilliseconds(100);
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<int, (long Epoch, RegisterProblem Problem)> _stalled = new();
    private Task _reading = Task.CompletedTask;
    private volatile TaskCompletionSource _serving = NewSignal();
    private volatile RegisterProblem? _problem;
    private volatile RegisterProblem? _lostDisks;
    private long _refused;

    /// <summary>Raised with each newer map, in order, one at a time.</summary>
    public event Action<RegisterMap>? Changed;

    public RegisterMap? Latest { get; private set; }

    /// <summary>
    /// Completes once a usable map is known. Until then, an absent register is indistinguishable from one on another silo.
    /// </summary>
    public Task Serving => _serving.Task;

    /// <summary>Why registers are not served here, where that is known.</summary>
    public RegisterProblem? Problem => _problem ?? FirstStalled ?? _lostDisks;

    private RegisterProblem? FirstStalled => _stalled.IsEmpty ? null : Stalled.FirstOrDefault();

    /// <summary>Whether this silo definitely holds no register of any kind. Set by <c>ConvergentReplicas</c>.</summary>
    public Func<bool> IsVacant { get; set; } = () => false;

    private IEnumerable<RegisterProblem> Stalled =>
        _stalled.Where(shard => Latest?.Shards[shard.Key].Epoch == shard.Value.Epoch).Select(shard => shard.Value.Problem);

    /// <summary>Adopts a map if it is newer, and saves it locally before publishing it.</summary>
    public void Take(RegisterMap map)
    {
        lock (_gate)
        {
            if (Latest is { } taken && replicas.Map.Latest?.Revision < taken.Revision)
                Keep(taken);
            if (map.Revision <= (Latest?.Revision ?? 0) || map.Revision == _refused)
                return;
            if (Refuse(map) is { } problem)
            {
                _refused = map.Revision;
                Note(problem);
                return;
            }

            Keep(map);
            Latest = map;
            if (map.IsDisputed)
            {
                Stop();
                Note(new RegisterProblem(
                    $"{string.Join(", ", map.Rivals)} joined with registers of another map. "
                        + $"Registers are served again when the conflict is resolved.",
                    IsLasting: false));
            }

            Changed?.Invoke(map);
            if (map.IsDisputed)
                return;
            _problem = null;
            _serving.TrySetResult();
        }
    }

    /// <summary>Records the master's reason why registers cannot be served yet.</summary>
    public void Hold(RegisterProblem problem)
    {
        lock (_gate)
        {
            if (!Serving.IsCompleted)
                Note(problem);
        }
    }

    /// <summary>Records why a shard's replica cannot catch up with an epoch. A null reason clears the problem.</summary>
    public void Stall(int shard, long epoch, string? reason)
    {
        lock (_gate)
        {
            if (reason is null)
            {
                if (_stalled.TryGetValue(shard, out var known) && known.Epoch <= epoch)
                    _stalled.TryRemove(shard, out _);
                return;
            }

            if (Latest?.Shards[shard].Epoch != epoch)
                return;
            var problem = new RegisterProblem(reason, IsLasting: false);
            if (!Stalled.Contains(problem))
                logger.NotServed(LogLevel.Error, reason);
            _stalled[shard] = (epoch, problem);
        }
    }

    /// <summary>Records that lost disks leave shards without a quorum; null when they no longer do.</summary>
    public void ReportLostDisks(string? reason)
    {
        if (reason is not null && reason != _lostDisks?.Reason)
            logger.NotServed(LogLevel.Error, reason);

        // The silo stays ready, because 'cluster recover' has to reach it.
        _lostDisks = reason is null ? null : new RegisterProblem(reason, IsLasting: false);
    }

    /// <summary>Starts reloading the map, unless a reload is running.</summary>
    public void Refresh()
    {
        lock (_gate)
        {
            if (_reading.IsCompleted)
                _reading = Task.Run(ReadAsync);
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Saves the map. If the disk is full, proposers and the master use the new revision, but replicas wait for it.</summary>
    private void Keep(RegisterMap map)
    {
        try
        {
            replicas.Map.Save(map);
        }
        catch (IOException full) when (LogFullException.Describes(full) && replicas.Map.Latest is { } kept && kept.Identity == map.Identity)
        {
            logger.Throttled().MapNotKept(full);
        }
    }

    private RegisterProblem? Refuse(RegisterMap map)
    {
        var kept = replicas.Map.Latest;
        if (!map.IsFor(IsVacant(), kept?.Identity, replicas.Replicas.Epochs))
        {
            return new RegisterProblem(
                $"This silo holds registers of another map than the cluster's, which was created without them. "
                    + $"{MapSettlement.StartOthers(kept)}, or discard its registers: stop it, delete {replicas.Folder} and start it again.",
                IsLasting: !map.IsDisputed);
        }

        return kept is not null && kept.Identity == map.Identity && map.Revision < kept.Revision
            ? new RegisterProblem(
                $"The record of which silos hold which registers is older than what this silo knows: its store lost data. "
                    + $"{MapSettlement.StartOthers(kept)}: together they restore it.",
                IsLasting: false)
            : null;
    }

    private void Stop()
    {
        if (Serving.IsCompleted)
            _serving = NewSignal();
    }

    private void Note(RegisterProblem problem)
    {
        if (_problem == problem)
            return;
        _problem = problem;
        logger.NotServed(problem.IsLasting ? LogLevel.Error : LogLevel.Warning, problem.Reason);
    }

    private async Task ReadAsync()
    {
        try
        {
            if (await storage.ReadAsync() is { Map: { } map })
                Take(map);
        }
        catch (Exception failure)
        {
            logger.Throttled().MapUnreadable(failure);
        }

        await Task.Delay(MinReadInterval, time);
    }
}
