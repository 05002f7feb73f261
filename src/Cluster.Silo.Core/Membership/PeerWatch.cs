using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Cluster.Silo.Membership;

/// <summary>
/// Tracks which peers this silo can currently reach. Membership does not show this, because it changes only by votes and only while its
/// store responds. The watch pings the peers of each <see cref="PingRound"/>. When a ping is late, a TCP connection to the peer's port
/// shows whether the process, only the machine, or neither is reachable. Thread-safe.
/// </summary>
internal sealed partial class PeerWatch(
    IClusterMembershipService membership,
    ILocalSiloDetails local,
    ISiloPing ping,
    SiloCalls<ISiloFigures> silos,
    BackgroundClock clock,
    SiloConnections connections,
    IOptions<ClusterMembershipOptions> options,
    IFatalErrorHandler fatal,
    TimeProvider time,
    ILogger<PeerWatch> logger) : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<SiloAddress, Peer> _peers = [];
    private readonly HashSet<SiloAddress> _pinging = [];
    private readonly CancellationTokenSource _stopping = new();
    private volatile PeerView _view = new(local.Name, []);
    private volatile bool _isCutOff;
    private long? _outnumberedAt;
    private long _round;
    private CancellationToken _stopped;

    /// <summary>Raised when <see cref="IsCutOff"/> changes, one change at a time. Handlers must not block.</summary>
    public event Action? CutOffChanged;

    public PeerView View => _view;

    /// <inheritdoc cref="PeerView.IsCutOff"/>
    public bool IsCutOff => _isCutOff;

    /// <summary>How long ago this silo was last in a minority.</summary>
    public TimeSpan SinceMinority
    {
        get
        {
            lock (_gate)
                return _view.IsMinority ? TimeSpan.Zero : _outnumberedAt is { } at ? time.GetElapsedTime(at) : TimeSpan.MaxValue;
        }
    }

    private TimeSpan PingInterval => options.Value.ProbeTimeout * 2 / 3;

    private TimeSpan LateAfter => options.Value.ProbeTimeout / 3;

    /// <summary>1.25 s by default. TCP retransmits its SYN within this time, so one lost packet does not look like a partition.</summary>
    private TimeSpan ConnectWithin => options.Value.ProbeTimeout * 5 / 3;

    // Start early: after a full cluster restart, a joining silo votes against the dead silos in the table.
    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(
        nameof(PeerWatch),
        ServiceLifecycleStage.AfterRuntimeGrainServices + 1,
        _ =>
        {
            _stopped = _stopping.Token;
            Run(FollowMembershipAsync, _stopped);
            Run(PingRoundsAsync, _stopped);
            return Task.CompletedTask;
        },
        _ => _stopping.CancelAsync());

    /// <summary>Pings a peer that was reported unresponsive. Only this silo's own ping changes its view.</summary>
    public void Suspect(SiloAddress silo) => Watch(silo, isSuspect: true, warns: false);

    public void Dispose()
    {
        // A host whose start has failed is disposed of without being stopped.
        if (!_stopping.IsCancellationRequested)
            _stopping.Cancel();
        _stopping.Dispose();
    }

    private void Run(Func<CancellationToken, Task> loop, CancellationToken stopping) => _ = Task.Run(
        async () =>
        {
            try
            {
                await loop(stopping);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
            }
            catch (Exception failure)
            {
                // With a view that no longer changes, this silo would never vote a dead one out.
                fatal.OnFatalException(this, $"{nameof(PeerWatch)} has failed", failure);
            }
        },
        CancellationToken.None);

    private async Task FollowMembershipAsync(CancellationToken stopping)
    {
        HashSet<(SiloAddress, SiloStatus)> known = [];
        await foreach (var snapshot in membership.MembershipUpdates.WithCancellation(stopping))
        {
            // Orleans also publishes snapshots in which no silo has changed its status.
            var statuses = snapshot.Members.Values.Select(member => (member.SiloAddress, member.Status)).ToHashSet();
            if (known.SetEquals(statuses))
                continue;

            known = statuses;
            var members = snapshot.Members.Values
                .Where(member => member.Status is SiloStatus.Active or SiloStatus.Joining && !member.SiloAddress.Equals(local.SiloAddress))
                .ToDictionary(member => member.SiloAddress);
            lock (_gate)
            {
                foreach (var gone in _peers.Keys.Except(members.Keys).ToList())
                    _peers.Remove(gone);
                foreach (var (address, member) in members)
                {
                    _peers.TryAdd(address, new Peer(member.Name, address, IsActive: false));
                    if (member.Status == SiloStatus.Active)
                        _peers[address] = _peers[address].Activate();
                }

                Publish();
            }

            clock.Silos = members.Count + 1;
            clock.Alert();
            StartRound();
        }
    }

    private async Task PingRoundsAsync(CancellationToken stopping)
    {
        while (true)
        {
            await clock.NextTick(PingInterval).WaitAsync(stopping);
            StartRound();
        }
    }

    private void StartRound()
    {
        var view = _view;
        if (!view.AllPeersRespond)
            clock.Alert();

        foreach (var (silo, warns) in PingRound.Choose(local.SiloAddress, view, Interlocked.Increment(ref _round)))
            Watch(silo, isSuspect: false, warns);
    }

    private void Watch(SiloAddress silo, bool isSuspect, bool warns)
    {
        lock (_gate)
        {
            if (!_stopped.IsCancellationRequested && _peers.ContainsKey(silo) && _pinging.Add(silo))
                Run(stopping => WatchAsync(silo, isSuspect, warns, stopping), _stopped);
        }
    }

    /// <summary>Pings a peer until it answers in time or is no longer a member.</summary>
    private async Task WatchAsync(SiloAddress silo, bool isSuspect, bool warns, CancellationToken stopping)
    {
        for (var refusals = 0; IsWatched(silo); (isSuspect, warns) = (false, false))
        {
            var (next, answer) = (clock.NextTick(PingInterval), PingAsync(silo));

            // Connecting early makes up for the time that the warning took.
            var early = isSuspect && !await ArrivesAsync(answer, LateAfter / 5, stopping) ? ConnectAsync(silo.Endpoint, stopping) : null;
            if (await ArrivesAsync(answer, LateAfter, stopping))
                break;

            NoteLate(silo, warns);
            var found = await (early ?? ConnectAsync(silo.Endpoint, stopping));
            refusals = found == PingResult.Refuses ? refusals + 1 : 0;
            if (refusals == 2 && await HangsAsync(answer, stopping))
                found = PingResult.Unreachable;
            Update(silo, peer => IsProven(peer, found) ? peer with { Ping = found } : peer);
            await next.WaitAsync(stopping);
        }

        lock (_gate)
            _pinging.Remove(silo);
    }

    private async Task<bool> ArrivesAsync(Task<bool> answer, TimeSpan timeout, CancellationToken stopping)
    {
        await ((Task)answer).WaitAsync(timeout, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stopping.ThrowIfCancellationRequested();
        return answer.IsCompleted && await answer;
    }

    private void NoteLate(SiloAddress silo, bool warns)
    {
        var wasCalm = _view.AllPeersRespond;
        Update(silo, peer => peer with { LateSince = peer.LateSince ?? time.GetTimestamp() });
        foreach (var peer in _view.Peers.Where(peer => warns && !peer.Address.Equals(silo)))
        {
            // A silo that misses this call pings the suspect when it has to vote.
            silos.At(peer.Address).SuspectAsync(silo).Ignore();
        }

        if (wasCalm && !_view.AllPeersRespond)
            StartRound();
    }

    /// <summary>
    /// A process that ends closes its connections too, so the first ping after a refusal fails at once. If it hangs, the connection is
    /// still open, and the refusal is a firewall's. Orleans casts no vote for 4.5 s while a connection is open, which is time enough.
    /// </summary>
    private async Task<bool> HangsAsync(Task answer, CancellationToken stopping)
    {
        await answer.WaitAsync(ConnectWithin * 2, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stopping.ThrowIfCancellationRequested();
        return !answer.IsCompleted;
    }

    /// <summary>A response that arrived in the meantime overrides the connection probe.</summary>
    private bool IsProven(Peer peer, PingResult found) => peer.LateSince is { } since && (found, peer.Ping) switch
    {
        // A process may be slow for a moment.
        (PingResult.Silent, PingResult.Answers) => time.GetElapsedTime(since) >= ConnectWithin,

        // The partition has healed, but Orleans has not reconnected yet, so a write forwarded now might be lost.
        (PingResult.Silent, PingResult.Unreachable) => false,

        // The connections that would distinguish a firewall from an exited process have been aborted.
        (PingResult.Refuses, PingResult.Unreachable) => false,
        _ => true,
    };

    private bool IsWatched(SiloAddress silo)
    {
        lock (_gate)
            return _peers.ContainsKey(silo);
    }

    /// <summary>Even a late response updates the view.</summary>
    private async Task<bool> PingAsync(SiloAddress silo)
    {
        try
        {
            await ping.PingAsync(silo);
        }
        catch (Exception failure)
        {
            LogPingFailed(logger, silo, failure.Message);
            return false;
        }

        Update(silo, peer => peer with { Ping = PingResult.Answers, LastSeenAt = time.GetTimestamp(), LateSince = null });
        return true;
    }

    /// <summary>The kernels complete the TCP handshake, even if the two processes are busy or paused.</summary>
    private async Task<PingResult> ConnectAsync(IPEndPoint port, CancellationToken stopping)
    {
        try
        {
            using var socket = new Socket(port.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            var connecting = socket.ConnectAsync(port, stopping).AsTask();
            await connecting.WaitAsync(ConnectWithin, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stopping.ThrowIfCancellationRequested();

            // After a pause of this process the timer may run before the socket's completion: ask the kernel.
            if (!connecting.IsCompleted && !socket.Poll(0, SelectMode.SelectWrite) && !connecting.IsCompleted)
            {
                connecting.Ignore();
                return PingResult.Unreachable;
            }

            await connecting;
            return PingResult.Silent;
        }
        catch (SocketException failure)
        {
            return failure.SocketErrorCode switch
            {
                SocketError.ConnectionRefused => PingResult.Refuses,
                SocketError.HostUnreachable or SocketError.NetworkUnreachable or SocketError.HostDown or SocketError.NetworkDown
                    or SocketError.TimedOut => PingResult.Unreachable,

                // This process is out of sockets, for example. That says nothing about the network.
                _ => PingResult.Silent,
            };
        }
    }

    private void Update(SiloAddress silo, Func<Peer, Peer> change)
    {
        Peer? before, now;
        lock (_gate)
        {
            if (!_peers.TryGetValue(silo, out before))
                return;
            _peers[silo] = now = change(before);
            Publish();
        }

        if (now.Ping == PingResult.Unreachable && before.Ping != PingResult.Unreachable)
        {
            LogUnreachable(logger, now.Name, silo.Endpoint);
            var address = silo.Endpoint.Address;
            connections.Abort(silo.Endpoint, isWholeMachine: !address.Equals(local.SiloAddress.Endpoint.Address)
                && _view.Peers.All(peer => peer.Ping == PingResult.Unreachable || !peer.Address.Endpoint.Address.Equals(address)));
        }
        else if (now.Ping == PingResult.Answers && before.Ping == PingResult.Unreachable)
        {
            LogReachable(logger, now.Name, silo.Endpoint);
        }
    }

    private void Publish()
    {
        if (_view.IsMinority)
            _outnumberedAt = time.GetTimestamp();
        _view = new PeerView(local.Name, [.. _peers.Values]);
        if (_isCutOff == _view.IsCutOff)
            return;
        _isCutOff = !_isCutOff;
        CutOffChanged?.Invoke();
    }

    [LoggerMessage(1, LogLevel.Debug, "A ping of {Silo} failed: {Reason}")]
    private static partial void LogPingFailed(ILogger logger, SiloAddress silo, string reason);

    [LoggerMessage(2, LogLevel.Warning, "Silo {Name} cannot be reached at {Endpoint}: the network is partitioned, or its machine is down")]
    private static partial void LogUnreachable(ILogger logger, string name, IPEndPoint endpoint);

    [LoggerMessage(3, LogLevel.Information, "Silo {Name} can be reached again at {Endpoint}")]
    private static partial void LogReachable(ILogger logger, string name, IPEndPoint endpoint);
}
