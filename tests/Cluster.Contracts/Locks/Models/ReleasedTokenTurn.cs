using Cluster.Locks.RabbitMq;

namespace Cluster.Contracts.Locks;

/// <summary>
/// <see cref="TokenTurn"/> as the commit cb6f639 has it, which is released: programs with it use the same locks as those of today. It sends
/// and receives on one connection, and holds when its token is confirmed.
/// </summary>
internal sealed class ReleasedTokenTurn(Guid me)
{
    private readonly List<ulong> _old = [];
    private readonly Dictionary<int, ulong> _copies = [];
    private int _copy;
    private bool _isCopying;

    public TurnState State { get; private set; }

    public long Token { get; private set; }

    public TurnMessage Knock => new(TurnMessageKind.Knock, me);

    public TurnStep Deliver(TurnMessage message, ulong tag, bool isRedelivered)
    {
        switch (State)
        {
            case TurnState.Waiting:
                State = TurnState.Draining;
                Collect(message, tag);

                // Only what is sent now is behind all that the holder before has left: a message sent while waiting may have come between.
                return new TurnStep { Publish = new TurnMessage(TurnMessageKind.Probe, me) };

            case TurnState.Draining:
                Collect(message, tag);
                if (message != new TurnMessage(TurnMessageKind.Probe, me))
                    return TurnStep.None;
                State = TurnState.Raising;
                Token++;
                return new TurnStep { Publish = new TurnMessage(TurnMessageKind.Token, me, Token) };

            default:
                return DeliverWhenRaised(message, tag);
        }
    }

    public TurnStep Confirmed(TurnMessage message)
    {
        if (State == TurnState.Raising)
        {
            State = TurnState.Held;
            return new TurnStep { Acknowledge = [.. _old] };
        }

        _isCopying = false;
        _copy++;
        return _copies.Remove(_copy - 1, out var former) ? new TurnStep { Acknowledge = [former] } : TurnStep.None;
    }

    public TurnStep Refresh()
    {
        if (State != TurnState.Held || _isCopying)
            return TurnStep.None;
        _isCopying = true;
        return new TurnStep { Publish = new TurnMessage(TurnMessageKind.Token, me, Token, _copy + 1) };
    }

    private TurnStep DeliverWhenRaised(TurnMessage message, ulong tag)
    {
        if (message.Kind == TurnMessageKind.Token && message.Sender == me && message.Copy >= _copy)
        {
            _copies.Add(message.Copy, tag);
            return TurnStep.None;
        }

        if (message.Kind == TurnMessageKind.Token && message.Sender != me && message.Token >= Token)
        {
            // Against all that the broker promises: it has served two at once, after a partition of its own, say. The newer one wins.
            State = TurnState.Overtaken;
            return TurnStep.None;
        }

        if (State == TurnState.Held)
            return new TurnStep { Acknowledge = [tag] };
        _old.Add(tag);
        return TurnStep.None;
    }

    private void Collect(TurnMessage message, ulong tag)
    {
        _old.Add(tag);
        if (message.Kind == TurnMessageKind.Token)
            Token = Math.Max(Token, message.Token);
    }
}
