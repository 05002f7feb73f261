using Cluster.Locks.RabbitMq;

namespace Cluster.Contracts.Locks;

/// <summary>
/// <see cref="TokenTurn"/> as released in commit cb6f639. Programs built on it share locks with current ones. It publishes and consumes on
/// one connection, and holds the lock once its token is confirmed.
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

                // Only a probe sent now follows all of the previous holder's messages. One sent while waiting could precede some.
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
            // The broker broke its guarantee and had two active consumers, perhaps after a network partition. The newer one wins.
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
