using Cluster.Messaging;
using Cluster.Registers.Protocol;

namespace Cluster.Registers.Calling;

/// <summary>
/// Sends operations to one silo in batches. Operations that arrive while messages are in flight share the next message. Polls for
/// operations that the silo reports as pending. Thread-safe.
/// </summary>
internal sealed class RegisterSender
{
    private const int OpsPerMessage = 512;

    private static readonly OutboxLimits Limits = new(MaxInFlight: 4, OpsPerMessage, BytesPerMessage: 1 << 20);

    /// <summary>The silo times an operation out at its deadline. Its reply may take this much longer to arrive.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<RegisterOpId, RegisterCall> _pending = [];
    private readonly IRegisterRoute _route;
    private readonly Outbox<RegisterCall> _outbox;
    private bool _collecting;

    public RegisterSender(IRegisterRoute route)
    {
        _route = route;
        _outbox = new Outbox<RegisterCall>(Limits, Departure.AfterQueuedWork, SendAsync, Lost)
        {
            SizeOf = call => call.Op.Value?.Length ?? 0,
        };
    }

    public void Send(params ReadOnlySpan<RegisterCall> calls)
    {
        foreach (var call in calls)
        {
            call.Attempts++;
            (call.SentBy, call.SentTo) = (this, _route.Destination);
        }

        _outbox.Add(calls);
    }

    /// <summary>Polls for the outcomes of operations that were already sent, possibly by another route.</summary>
    public void Collect(IEnumerable<RegisterCall> calls)
    {
        lock (_gate)
        {
            foreach (var call in calls)
                _pending[call.Op.Id] = call;
            if (_collecting || _pending.Count == 0)
                return;
            _collecting = true;
        }

        _ = Task.Run(CollectAsync);
    }

    private async Task SendAsync(RegisterCall[] batch)
    {
        if (LeftOf(batch) <= TimeSpan.Zero && (batch = EndOverdue(batch)).Length == 0)
            return;
        var ops = Array.ConvertAll(batch, call => call.Op);
        var reply = await _route.ExecuteAsync(ops, LeftOf(batch)).ConfigureAwait(false);
        _route.OnResponse(ops, reply);
        Collect(End(batch, reply.Replies));
    }

    /// <summary>Fails, without effect, operations that timed out before they could be sent. Returns the rest.</summary>
    private RegisterCall[] EndOverdue(RegisterCall[] batch)
    {
        var overdue = batch.ToLookup(call => call.Deadline <= _route.Now);
        foreach (var call in overdue[true])
            call.End(RegisterReply.NoQuorum with { Reason = call.UnavailableReason });
        return [.. overdue[false]];
    }

    private void Lost(RegisterCall[] calls, Exception failure)
    {
        foreach (var call in calls)
            _route.OnNoResponse(call, failure);
    }

    private TimeSpan LeftOf(RegisterCall[] calls) => calls.Min(call => call.Deadline) - _route.Now;

    private async Task CollectAsync()
    {
        while (TakePending() is { } pending)
        {
            try
            {
                var reply = await _route.CollectAsync([.. pending.Select(call => call.Key)], LeftOf(pending)).ConfigureAwait(false);
                _route.OnResponse([], reply);

                // Remove the calls first, because handling a reply may immediately queue the same call here again.
                Remove(pending);
                Keep(End(pending, reply.Replies));
            }
            catch (Exception failure)
            {
                Remove(pending);
                Lost(pending, failure);
            }
        }
    }

    private RegisterCall[]? TakePending()
    {
        lock (_gate)
        {
            _collecting = _pending.Count > 0;
            return _collecting ? [.. _pending.Values.Take(OpsPerMessage)] : null;
        }
    }

    private void Keep(List<RegisterCall> calls)
    {
        lock (_gate)
        {
            foreach (var call in calls)
                _pending[call.Op.Id] = call;
        }
    }

    private void Remove(RegisterCall[] calls)
    {
        lock (_gate)
        {
            foreach (var call in calls)
                _pending.Remove(call.Op.Id);
        }
    }

    /// <summary>Completes the finished calls and returns the pending ones.</summary>
    private List<RegisterCall> End(RegisterCall[] calls, RegisterReply[] replies)
    {
        var pending = new List<RegisterCall>();
        for (var index = 0; index < calls.Length; index++)
        {
            var (call, reply) = (calls[index], replies[index]);
            if (reply.Kind == RegisterReplyKind.Pending)
                call.UnavailableReason = reply.Reason;

            if (reply.Kind == RegisterReplyKind.Pending && _route.Now > call.Deadline + Grace)
                call.EndUnanswered();
            else if (reply.Kind == RegisterReplyKind.Pending)
                Wait(call);
            else if (reply.Kind == RegisterReplyKind.NotKnown)
                _route.OnUnknownOperation(call);
            else
                call.End(reply);
        }

        return pending;

        void Wait(RegisterCall call)
        {
            if (!_route.TryLeave(call))
                pending.Add(call);
        }
    }
}
