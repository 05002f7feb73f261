namespace Cluster.Locks.RabbitMq;

/// <summary>
/// One attempt to take a lock, as a state machine over deliveries and confirmations. It relies on three guarantees of the broker: a queue
/// delivers to one consumer until its channel ends (single active consumer); what that consumer has not acknowledged returns to the queue
/// before the next one is served; a confirmed message stays until it is acknowledged.
/// </summary>
/// <remarks>
/// A requeued token was already used by its holder, so receiving a token does not grant the lock. The active consumer first publishes a
/// probe. Once the probe arrives, all earlier messages have arrived too. The consumer then publishes a higher token, and holds the lock
/// once the broker has confirmed that token <i>and</i> delivered it back. Both are needed, because messages are published on a separate
/// connection and can reach the queue after their sender has lost its turn. Only then does the consumer acknowledge the older messages. If
/// it is killed at any point, the highest token that can have been used is still in the queue. During a brief network partition between
/// broker nodes, another consumer may become active. The attempt detects that and drains the queue again.
/// </remarks>
internal sealed class TokenTurn(Guid me)
{
    private readonly List<ulong> _old = [];
    private readonly Dictionary<int, ulong> _copies = [];
    private readonly Dictionary<int, long> _asked = [];
    private int _copy;
    private int _sentCopies;
    private bool _isConfirmed;
    private int _sentProbes;
    private (int Number, ulong Tag)? _probe;

    public TurnState State { get; private set; }

    /// <summary>The token of this attempt, from <see cref="TurnState.Raising"/> on.</summary>
    public long Token { get; private set; }

    /// <summary>Wakes the first consumer of a queue that has no token yet. To be stored before the consumer is registered.</summary>
    public TurnMessage Knock => new(TurnMessageKind.Knock, me);

    /// <param name="message">The delivered message.</param>
    /// <param name="tag">The delivery tag.</param>
    /// <param name="isRedelivered">Whether the message was delivered before, to any consumer.</param>
    public TurnStep Deliver(TurnMessage message, ulong tag, bool isRedelivered)
    {
        switch (State)
        {
            case TurnState.Waiting:
                State = TurnState.Draining;
                Collect(message, tag);

                // Probe only now: a probe sent earlier could be ahead of the previous holder's latest token.
                return new TurnStep { Publish = new TurnMessage(TurnMessageKind.Probe, me) };

            case TurnState.Draining:
                if (message.Kind == TurnMessageKind.Probe && message.Sender == me && message.Copy == _sentProbes)
                {
                    State = TurnState.Raising;
                    _probe = (message.Copy, tag);
                    return Raise();
                }

                // Leave every message unacknowledged until the lock is held. The probe may have gone to a consumer that was active in
                // between, and an empty queue would never wake the next one.
                Collect(message, tag);
                return TurnStep.None;

            case TurnState.Raising:
                return DeliverWhenRaising(message, tag, isRedelivered);

            default:
                return DeliverWhenHeld(message, tag);
        }
    }

    /// <summary>Restarts draining. Called when a consumer that was active in between may have received the probe or the token.</summary>
    public TurnStep RestartDraining()
    {
        if (State is not (TurnState.Draining or TurnState.Raising))
            return TurnStep.None;
        State = TurnState.Draining;
        return new TurnStep { Publish = new TurnMessage(TurnMessageKind.Probe, me, Copy: ++_sentProbes) };
    }

    /// <summary>Handles the broker's confirmation of a published token.</summary>
    public TurnStep Confirmed(TurnMessage message)
    {
        if (State == TurnState.Raising)
        {
            _isConfirmed |= message.Token == Token;
            return HoldIfConfirmed();
        }

        if (State != TurnState.Held)
            return TurnStep.None;
        _copy = Math.Max(_copy, message.Copy);
        var former = _copies.Where(copy => copy.Key < _copy).ToList();
        foreach (var (copy, _) in former)
            _copies.Remove(copy);
        return new TurnStep { Acknowledge = [.. former.Select(copy => copy.Value)] };
    }

    /// <summary>
    /// Asks the broker whether it still serves this consumer: the probe returns to the queue, which delivers it to the active consumer.
    /// That also works while the broker is short of memory and accepts no messages. A new probe is published only when the last one did not
    /// come back.
    /// </summary>
    /// <param name="now">The time of the request, returned with the response in <see cref="TurnStep.AnswersAskOf"/>.</param>
    /// <remarks>
    /// No other request proves this. After a brief network partition between broker nodes, a quorum queue serves the next consumer without
    /// notifying this one, whose other requests still succeed.
    /// </remarks>
    public TurnStep Ask(long now)
    {
        if (State != TurnState.Held)
            return TurnStep.None;
        if (_probe is { } probe)
        {
            _probe = null;
            _asked[probe.Number] = now;
            return new TurnStep { Return = probe.Tag };
        }

        _asked[++_sentProbes] = now;
        return new TurnStep { Publish = new TurnMessage(TurnMessageKind.Probe, me, Copy: _sentProbes) };
    }

    /// <summary>
    /// Gets the token redelivered. The broker closes a channel if a message stays unacknowledged too long (30 minutes by default).
    /// </summary>
    /// <param name="canPublish">
    /// If true, a new copy replaces the message. Otherwise the message is requeued, which some queues allow only 20 times.
    /// </param>
    public TurnStep Refresh(bool canPublish)
    {
        if (State != TurnState.Held)
            return TurnStep.None;
        if (canPublish)
            return new TurnStep { Publish = new TurnMessage(TurnMessageKind.Token, me, Token, ++_sentCopies) };
        return _copies.Remove(_copy, out var tag) ? new TurnStep { Return = tag } : TurnStep.None;
    }

    private TurnStep DeliverWhenRaising(TurnMessage message, ulong tag, bool isRedelivered)
    {
        if (message.Kind != TurnMessageKind.Token)
        {
            _old.Add(tag); // as when draining: the token that would wake the next consumer may not be in the queue yet
            return TurnStep.None;
        }

        if (message.Sender == me && message.Token == Token)
        {
            _copies[message.Copy] = tag;
            return isRedelivered ? RestartDraining() : HoldIfConfirmed(); // another consumer was served in between
        }

        // Its sender had lost its turn before the token arrived.
        _old.Add(tag);
        if (message.Token < Token)
            return TurnStep.None;
        Token = message.Token;
        return Raise();
    }

    private TurnStep DeliverWhenHeld(TurnMessage message, ulong tag)
    {
        var isOwnToken = message.Kind == TurnMessageKind.Token && message.Sender == me && message.Token == Token;
        if (isOwnToken && message.Copy >= _copy)
        {
            _copies[message.Copy] = tag;
            return TurnStep.None;
        }

        if (message.Kind == TurnMessageKind.Token && message.Sender != me && message.Token >= Token)
        {
            // Another consumer was served in between, or its token arrived after it had lost its turn. The newer token wins.
            State = TurnState.Overtaken;
            return TurnStep.None;
        }

        if (message.Kind == TurnMessageKind.Probe && message.Sender == me && _asked.Remove(message.Copy, out var asked))
        {
            // Keep only one probe for the next renewal.
            var spare = _probe?.Tag;
            _probe = (message.Copy, tag);
            return new TurnStep { AnswersAskOf = asked, Acknowledge = spare is { } former ? [former] : null };
        }

        return new TurnStep { Acknowledge = [tag] };
    }

    private TurnStep Raise()
    {
        Token++;
        _isConfirmed = false;
        _old.AddRange(_copies.Values);
        _copies.Clear();
        return new TurnStep { Publish = new TurnMessage(TurnMessageKind.Token, me, Token) };
    }

    private TurnStep HoldIfConfirmed()
    {
        if (!_isConfirmed || _copies.Count == 0)
            return TurnStep.None;
        State = TurnState.Held;
        return new TurnStep { Acknowledge = [.. _old] };
    }

    private void Collect(TurnMessage message, ulong tag)
    {
        _old.Add(tag);
        if (message.Kind == TurnMessageKind.Token)
            Token = Math.Max(Token, message.Token);
    }
}
