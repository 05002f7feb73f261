namespace Cluster.Locks.RabbitMq;

/// <summary>
/// One attempt to take a lock, as a state machine over deliveries and confirmations. It relies on three guarantees of the broker: a queue
/// delivers to one consumer until its channel ends (single active consumer); what that consumer has not acknowledged returns to the queue
/// before the next one is served; a confirmed message stays until it is acknowledged.
/// </summary>
/// <remarks>
/// A returned token has the number that its holder used, so receiving a token does not grant the lock. The active consumer first publishes
/// a probe. When the probe is delivered, so is everything that was in the queue before. Then it publishes a greater token, and holds the
/// lock once the broker has confirmed this token <i>and</i> delivered it back. Both are needed: messages are published on another
/// connection than they are received on, and can reach the queue after their sender has lost its turn. Only then it acknowledges the older
/// messages. If it is killed at any point, the greatest token that anyone can have used is still in the queue.
/// When the nodes of a broker lost each other for a moment, another consumer can have been served in between. The attempt notices that and
/// looks through the queue again.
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

    /// <param name="message">What was delivered.</param>
    /// <param name="tag">What to acknowledge it with.</param>
    /// <param name="isRedelivered">It was delivered before, to whomever.</param>
    public TurnStep Deliver(TurnMessage message, ulong tag, bool isRedelivered)
    {
        switch (State)
        {
            case TurnState.Waiting:
                State = TurnState.Draining;
                Collect(message, tag);

                // An earlier message could be in front of what the former holder has published since.
                return new TurnStep { Publish = new TurnMessage(TurnMessageKind.Probe, me) };

            case TurnState.Draining:
                if (message.Kind == TurnMessageKind.Probe && message.Sender == me && message.Copy == _sentProbes)
                {
                    State = TurnState.Raising;
                    _probe = (message.Copy, tag);
                    return Raise();
                }

                // Kept until the lock is held, whatever it is. The probe may have gone to a consumer that was served in between, and an
                // empty queue would never wake the next one.
                Collect(message, tag);
                return TurnStep.None;

            case TurnState.Raising:
                return DeliverWhenRaising(message, tag, isRedelivered);

            default:
                return DeliverWhenHeld(message, tag);
        }
    }

    /// <summary>
    /// Starts to look through the queue again. Called when the probe or the token is not delivered back: a consumer that was served in
    /// between has removed it.
    /// </summary>
    public TurnStep LookAgain()
    {
        if (State is not (TurnState.Draining or TurnState.Raising))
            return TurnStep.None;
        State = TurnState.Draining;
        return new TurnStep { Publish = new TurnMessage(TurnMessageKind.Probe, me, Copy: ++_sentProbes) };
    }

    /// <summary>The broker keeps a token that was published.</summary>
    public TurnStep Confirmed(TurnMessage message)
    {
        if (State == TurnState.Raising)
        {
            _isConfirmed |= message.Token == Token;
            return HoldWhenSure();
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
    /// <param name="now">The time of the question, which <see cref="TurnStep.AnswersAskOf"/> returns with the answer.</param>
    /// <remarks>
    /// No other request would do. When the nodes of a broker lose each other for a moment, a quorum queue serves the next consumer without
    /// telling this one, whose other requests still succeed.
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
    /// Has the token delivered anew: a broker closes the channel when a message stays unacknowledged for too long, 30 minutes by default.
    /// </summary>
    /// <param name="canPublish">
    /// A new message replaces the old one. Otherwise the old one returns to the queue and is delivered again, which some queues allow only
    /// 20 times.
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
            return isRedelivered ? LookAgain() : HoldWhenSure(); // another consumer was served in between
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
        if (message.Kind == TurnMessageKind.Token && message.Sender == me && message.Token == Token && message.Copy >= _copy)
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
            // One probe is enough to ask with.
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

    private TurnStep HoldWhenSure()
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
