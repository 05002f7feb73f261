using Cluster.Locks.Protocol;

namespace Cluster.Locks.Session;

/// <summary>Tracks which shards share a silo. The mapping is only a hint: a silo reports the shards that it does not have.</summary>
internal sealed partial class LockSession
{
    private static readonly TimeSpan DetourDelay = TimeSpan.FromMilliseconds(20);

    /// <summary>Handles a silo's response to a batch from <paramref name="sender"/>.</summary>
    public void HandleResponse(LockBatchReply answer, LockSender sender)
    {
        var known = SenderTo(answer.Host, sender);
        foreach (var reply in answer.Replies)
        {
            var shard = _shards[reply.Shard]!;
            using (shard.Enter())
            {
                if (known is not null)
                    shard.SendBy(known);
                shard.Link.Receive(reply, Now);
            }
        }

        foreach (var index in answer.Elsewhere)
        {
            var shard = _shards[index]!;
            using (shard.Enter())
            {
                shard.SendBy(new LockSender(this, shard.Grain));
                shard.Link.NotDelivered(DetourDelay, Now);
            }
        }
    }

    /// <summary>Abandons the sender of an unresponsive silo. Each of its shards is then called through its own grain.</summary>
    public void Detour(LockSender sender)
    {
        if (IsDisposed)
            return;
        sender.Abandon();
        lock (_gate)
        {
            foreach (var host in _hosts.Where(h => h.Value == sender).Select(h => h.Key).ToArray())
                _hosts.Remove(host);
        }

        foreach (var shard in Shards())
        {
            using (shard.Enter())
            {
                if (shard.Sender == sender)
                    shard.SendBy(new LockSender(this, shard.Grain));
            }
        }
    }

    public void SendAgain(IEnumerable<int> shards, TimeSpan after)
    {
        foreach (var index in shards)
        {
            var shard = _shards[index]!;
            using (shard.Enter())
                shard.Link.NotDelivered(after, Now);
        }
    }

    /// <summary>Gets or registers a silo's sender. Returns null if it has none and the given sender is abandoned.</summary>
    internal LockSender? SenderTo(Guid host, LockSender sender)
    {
        lock (_gate)
        {
            // The sender's grain may have moved. Shards of its former silo would be sent to the wrong one again and again.
            foreach (var (former, other) in _hosts)
            {
                if (other == sender && former != host)
                    _hosts.Remove(former);
            }

            if (_hosts.TryGetValue(host, out var known))
                return known;
            if (sender.IsAbandoned)
                return null;
            _hosts.Add(host, sender);
            return sender;
        }
    }
}
