using System.Collections.Concurrent;
using Cluster.Messaging;
using Cluster.Silo.Transactions.Watching;
using Cluster.Transactions.Calling;
using Cluster.Transactions.Protocol;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>
/// Batches one-way notices between participants, and sends them after a delay to each recipient's last known silo. Thread-safe.
/// </summary>
internal sealed class ParticipantNotices(
    ParticipantHosts hosts, SiloCalls<ITransactionWatch> watches, ILocalSiloDetails local,
    TimeProvider time, IFatalErrorHandler fatal, ILogger<ParticipantNotices> logger)
    : SiloLoop(fatal)
{
    /// <summary>The location cache is cleared above this size. Notices for unknown locations are dropped.</summary>
    private const int MaxPlaces = 100_000;

    private const int CallsPerMessage = 1024;

    private static readonly TimeSpan SendInterval = TimeSpan.FromMilliseconds(40);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, string> _places = new(StringComparer.Ordinal);
    private readonly LoopPause _pause = new(SendInterval, time);
    private readonly Lock _gate = new();
    private readonly NoticeQueues<ParticipantCall> _queues = new();
    private Outbox<ParticipantCall>? _outbox;

    private Outbox<ParticipantCall> Outbox => _outbox ?? LazyInitializer.EnsureInitialized(
        ref _outbox,
        () => new(Departure.AtOnce, Sort, (calls, failure) => logger.WorkFailed(failure, calls.Length)) { CanWait = _ => true });

    /// <summary>Caches the participant locations that a coordinator sent with a prepare request.</summary>
    public void CacheLocations(ParticipantSession[] participants, string?[] silos)
    {
        for (var index = 0; index < participants.Length && index < silos.Length; index++)
        {
            var (participant, silo) = (participants[index].Participant, silos[index]);
            if (silo is not null && (!_places.TryGetValue(participant, out var known) || known != silo))
                _places[participant] = silo;
        }
    }

    /// <summary>Queues a notice for best-effort delivery.</summary>
    public void Send(ParticipantCall call)
    {
        Outbox.Add(call);
        _pause.Signal();
    }

    /// <summary>
    /// Delivers notices from another silo. A notice for a participant that is not active here is dropped: that participant inquires later.
    /// </summary>
    public void Deliver(ParticipantCall[] calls)
    {
        lock (_gate)
        {
            foreach (var call in calls)
            {
                if (call is { IsUrgent: true, Asker: { } writer } && _places.TryGetValue(writer, out var silo))
                    _queues.Prioritize(silo);
            }
        }

        Pass.Together(calls, notices =>
        {
            foreach (var call in notices)
                hosts.TryDeliver(string.Empty, call);
        }, isFree: true);
    }

    protected override async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            await _pause.WaitAsync(MaxDelay, stopping);
            Outbox.Flush();
            SendRound();
            if (_places.Count > MaxPlaces)
                _places.Clear();
        }
    }

    /// <summary>Delivers the notices for participants on this silo, and queues the others.</summary>
    private void Sort(ParticipantCall[] said)
    {
        foreach (var call in said)
        {
            if (hosts.TryDeliver(string.Empty, call) || !_places.TryGetValue(call.Participant, out var silo) || silo == local.Name)
                continue;
            lock (_gate)
            {
                _queues.Add(silo, call);
                if (call.IsUrgent)
                    _queues.Prioritize(silo);
            }
        }
    }

    private void SendRound()
    {
        KeyValuePair<string, List<ParticipantCall>>[] due;
        lock (_gate)
        {
            due = _queues.TakeRound();
            if (!_queues.IsEmpty)
                _pause.Signal();
        }

        foreach (var (silo, calls) in due)
            SendAsync(silo, calls).Ignore();
    }

    private async Task SendAsync(string silo, List<ParticipantCall> calls)
    {
        if (watches.ActiveMembers.FirstOrDefault(member => member.Name == silo) is { } found)
            await Task.WhenAll(calls.Chunk(CallsPerMessage).Select(watches.At(found.SiloAddress).NotifyAsync));
    }
}
