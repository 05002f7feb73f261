using Cluster.Locks.Protocol;
using Orleans.Runtime;

namespace Cluster.Silo.Locks;

/// <summary>
/// Collects the shards' replies while one message is handled. Replies to the caller are returned in the response. The others are sent as
/// one message per client.
/// </summary>
internal sealed class LockOutbox(string? caller = null)
{
    private readonly List<LockReply> _answers = [];
    private Dictionary<string, List<LockReply>>? _others;

    public void Add(string route, LockReply reply)
    {
        if (route == caller)
        {
            _answers.Add(reply);
            return;
        }

        _others ??= [];
        if (!_others.TryGetValue(route, out var replies))
            _others.Add(route, replies = []);
        replies.Add(reply);
    }

    public LockReply[] Answers() => [.. _answers];

    /// <summary>Sends the replies for clients other than the caller. The shards resend any that are lost.</summary>
    public void Send(IGrainFactory grains)
    {
        if (_others is null)
            return;
        foreach (var (route, replies) in _others)
            grains.GetGrain<ILockClient>(GrainId.Parse(route, null)).ReceiveAsync([.. replies]).Ignore();
    }
}
