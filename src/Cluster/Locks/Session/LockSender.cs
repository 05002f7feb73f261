using Cluster.Locks.Protocol;
using Cluster.Messaging;
using Cluster.Messaging.Hosting;

namespace Cluster.Locks.Session;

/// <summary>
/// Sends for all shards on one silo, one message at a time. The shards wait in an outbox, and are asked for their requests when a message
/// leaves.
/// </summary>
internal sealed class LockSender
{
    private const long NotSending = long.MaxValue;

    private static readonly TimeSpan RetryAfterFailure = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(1);

    private readonly LockSession _session;
    private readonly ILockShardGrain _grain;
    private readonly LinkRoute _route;
    private readonly Outbox<(ClientShard Shard, bool CanWait)> _outbox;
    private LockRequest[] _sent = [];
    private long _stuckAt = NotSending;
    private bool _isAbandoned;

    /// <param name="session">The session.</param>
    /// <param name="grain">The shard that takes the messages, for itself and its neighbours.</param>
    public LockSender(LockSession session, ILockShardGrain grain)
    {
        (_session, _grain, _route) = (session, grain, new LinkRoute(session.Links, grain.OfferLinkAsync));
        _outbox = new(new OutboxLimits(UnderWay: 1), Departure.BehindCallers, SendAsync, (_, failure) => Lost(failure))
        {
            CanWait = item => item.CanWait,
        };
    }

    /// <summary>The silo did not answer in time, and this sender sends nothing any more.</summary>
    public bool IsAbandoned => Volatile.Read(ref _isAbandoned);

    /// <summary>A shard has a request. Called from outside the shard.</summary>
    public void Add(ClientShard shard, bool canWait) => _outbox.Add((shard, canWait));

    /// <summary>Lets each shard look for its own way when the silo does not answer.</summary>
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
        var answer = await _route.AskAsync(LinkKind.LockRequests, new LockBatch(_sent), AnswerWithin, _grain.ExchangeAsync)
            .ConfigureAwait(false);
        Volatile.Write(ref _stuckAt, NotSending);
        _session.Hear(answer, this);
    }

    /// <summary>Whether the message arrived does not matter: the shards repeat what is not acknowledged.</summary>
    private void Lost(Exception failure)
    {
        _session.Logger.NotSent(failure);
        _session.Detour(this);
        _session.SendAgain(_sent.Select(request => request.Shard), RetryAfterFailure);
    }
}
