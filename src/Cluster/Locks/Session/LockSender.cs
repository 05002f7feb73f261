using Cluster.Locks.Protocol;
using Cluster.Messaging;
using Cluster.Messaging.Hosting;

namespace Cluster.Locks.Session;

/// <summary>
/// Batches the requests of all shards on one silo, with one message in flight. The outbox queues shards, and their requests are built only
/// when a message is sent.
/// </summary>
internal sealed class LockSender
{
    private const long NotSending = long.MaxValue;

    private static readonly TimeSpan RetryAfterFailure = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(1);

    private readonly LockSession _session;
    private readonly ILockShardGrain _grain;
    private readonly LinkRoute _route;
    private readonly Outbox<(ClientShard Shard, bool CanWait)> _outbox;
    private LockRequest[] _sent = [];
    private long _stuckAt = NotSending;
    private bool _isAbandoned;

    /// <param name="session">The session.</param>
    /// <param name="grain">The shard grain that receives the batches for its silo.</param>
    public LockSender(LockSession session, ILockShardGrain grain)
    {
        (_session, _grain, _route) = (session, grain, new LinkRoute(session.Links, grain.OfferLinkAsync));
        _outbox = new(new OutboxLimits(MaxInFlight: 1), Departure.AfterQueuedWork, SendAsync, (_, failure) => Lost(failure))
        {
            CanWait = item => item.CanWait,
        };
    }

    /// <summary>Whether the sender has stopped permanently after a timeout or failure.</summary>
    public bool IsAbandoned => Volatile.Read(ref _isAbandoned);

    /// <summary>Queues a shard that has a request. Called without the shard's lock.</summary>
    public void Add(ClientShard shard, bool canWait) => _outbox.Add((shard, canWait));

    /// <summary>Abandons this sender if the response is overdue, so that each shard is routed separately.</summary>
    public void DetourIfStuck(TimeSpan now)
    {
        if (now.Ticks >= Volatile.Read(ref _stuckAt) && !Interlocked.Exchange(ref _isAbandoned, true))
            HostWork.Queue(this, static sender => sender._session.Detour(sender));
    }

    public void Abandon() => Interlocked.Exchange(ref _isAbandoned, true);

    private async Task SendAsync((ClientShard Shard, bool CanWait)[] shards)
    {
        if (IsAbandoned || _session.IsDisposed)
            return;
        _sent = [.. shards.Select(item => item.Shard.TakeRequest()).OfType<LockRequest>()];
        if (_sent.Length == 0)
            return;
        Volatile.Write(ref _stuckAt, (_session.Now + _session.Settings.RetransmitAfter).Ticks);
        var answer = await _route.AskAsync(LinkKind.LockRequests, new LockBatch(_sent), ResponseTimeout, _grain.ExchangeAsync)
            .ConfigureAwait(false);
        Volatile.Write(ref _stuckAt, NotSending);
        _session.HandleResponse(answer, this);
    }

    /// <summary>Handles a failed send. Whether it arrived does not matter, because links resend unacknowledged operations.</summary>
    private void Lost(Exception failure)
    {
        _session.Logger.NotSent(failure);
        _session.Detour(this);
        _session.SendAgain(_sent.Select(request => request.Shard), RetryAfterFailure);
    }
}
