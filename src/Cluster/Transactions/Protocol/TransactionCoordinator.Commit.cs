namespace Cluster.Transactions.Protocol;

internal sealed partial class TransactionCoordinator
{
    private IEnumerable<Part> Writers => _parts.Values.Where(part => part.Writes);

    private IEnumerable<Part> Readers => _parts.Values.Where(part => !part.Writes);

    /// <summary>The participants that must respond in the current phase.</summary>
    private IEnumerable<Part> Asked => _parts.Values.Where(IsAsked);

    private bool IsAsked(Part part) => _phase switch
    {
        Phase.Validating => !part.Writes,
        Phase.Preparing => part.Writes || !_rules.ValidatesFirst(_rule),
        Phase.Applying => part.Writes,
        _ => false,
    };

    /// <summary>Starts the commit. An <see cref="OutcomeEffect"/> reports the outcome.</summary>
    /// <exception cref="InvalidOperationException">An operation is still pending.</exception>
    public void Commit()
    {
        if (_phase != Phase.Active)
            return;
        if (_parts.Values.Any(part => part.Pending.Count > 0))
            throw new InvalidOperationException($"Transaction {_id} still has operations in progress: await them before it commits.");
        var validatesReads = (_isSnapshot || _rules.ValidatesFirst(_rule)) && Readers.Any();
        Enter(validatesReads ? Phase.Validating : Phase.Preparing);
    }

    /// <summary>Discards the writes and only validates the reads, to establish that the code saw a consistent snapshot.</summary>
    public void CommitReads()
    {
        foreach (var part in _parts.Values)
            part.Writes = false;
        Commit();
    }

    /// <summary>
    /// Starts the commit of a transaction with non-grain participants, which follow the decision register. They must have prepared already,
    /// so that there is a moment at which their reads and writes are protected and no grain has released a lock.
    /// </summary>
    public void CommitWithOthers()
    {
        if (_phase != Phase.Active)
            return;
        (_rule, _hasOthers) = (DecisionRule.ByRegister, true);
        Commit();
    }

    /// <summary>Receives the result of a <see cref="SetDecisionEffect"/>.</summary>
    /// <param name="held">The register's value, which another process may have set; null if unknown.</param>
    public void Decided(Decision? held)
    {
        if (_phase != Phase.Deciding || held is null)
            return;
        if (held == Decision.Committed)
            EndCommitted();
        else
            EndAborted(AbortCause.Refused);
    }

    private void Enter(Phase phase)
    {
        // A retry costs the participant a round trip to its replicas, so each phase restarts the retry interval.
        (_phase, _resendAt) = (phase, _tickedAt + _settings.ResendAfter);
        (_asked, _votes) = (_parts.Values.Count(IsAsked), _parts.Values.Count(part => IsAsked(part) && part.HasVoted));
        ContinueWhenAllVoted();
        if (_phase == phase)
            Resend();
    }

    private void Resend()
    {
        if (_phase == Phase.Deciding)
            _effects.Add(new SetDecisionEffect(_id, Decision.Committed));
        ParticipantSession[]? writers = null;
        foreach (var part in Asked)
        {
            if (_isSnapshot)
            {
                if (!part.HasVoted)
                    Send(part.Name, new CheckRequest(_id, part.Versions));
                continue;
            }

            var session = part.Session!.Value;
            if (_phase == Phase.Applying)
            {
                if (!part.IsApplied)
                    Send(part.Name, new CommitRequest(_id, session, IsAwaited: true));
            }
            else if (!part.HasVoted)
            {
                writers ??= [.. Writers.Select(writer => new ParticipantSession(writer.Name, writer.Session!.Value))];
                Send(part.Name, part.Writes
                    ? Prepare(part, session, writers)
                    : new ValidateRequest(_id, session, part.Operations));
            }
        }
    }

    /// <summary>
    /// With more than two writers, only the last gets the full list, and the others get a reference to the last. Storing the list at every
    /// writer would take several times as much space as the writes.
    /// </summary>
    private PrepareRequest Prepare(Part part, SessionId session, ParticipantSession[] writers) =>
        writers.Length <= 2 || writers[^1].Participant == part.Name
            ? new PrepareRequest(_id, session, part.Operations, _rule, writers, part.Values)
            : new PrepareRequest(
                _id, session, part.Operations, _rule, [new ParticipantSession(part.Name, session), writers[^1]], part.Values,
                HasAllWriters: false);

    private void Receive(Part part, VoteReply reply)
    {
        // A retried request may get a second, different vote after the first has already taken effect.
        if (_phase is not (Phase.Validating or Phase.Preparing) || part.HasVoted || !IsAsked(part))
            return;
        switch (reply.Vote)
        {
            case Vote.No:
                EndAborted(_isSnapshot ? AbortCause.Overtaken : reply.Cause ?? AbortCause.SessionLost);
                break;
            case Vote.Forgotten:
                EndUnknown();
                break;
            case Vote.Committed:
                EndCommitted();
                break;
            default:
                part.HasVoted = true;
                _votes++;
                ContinueWhenAllVoted();
                break;
        }
    }

    private void ContinueWhenAllVoted()
    {
        if (!_rules.HasEnoughVotes(_votes, _asked))
            return;
        if (_phase == Phase.Validating)
            Enter(Phase.Preparing);
        else if (_phase == Phase.Preparing && NeedsDecisionRegister())
            Enter(Phase.Deciding);
        else if (_phase == Phase.Preparing)
            EndCommitted();

        bool NeedsDecisionRegister() => _rule == DecisionRule.ByRegister && (Writers.Any() || _hasOthers);
    }

    private void OnSessionEnded(AbortCause cause)
    {
        // After prepare requests were sent, only votes count, because a session may have ended by committing.
        if (_phase is Phase.Active or Phase.Validating)
            EndAborted(cause);
    }

    private void PassDeadline()
    {
        if (_phase is Phase.Active or Phase.Validating || (_phase == Phase.Preparing && _rules.MayAbortWhilePreparing(_rule)))
            EndAborted(AbortCause.Deadline);
        else
            EndUnknown();
    }

    private void EndCommitted()
    {
        SetOutcome(TransactionOutcome.Committed, null);
        if (_rule == DecisionRule.ByRegister)
        {
            // The decision must be retained while any writer may still ask for it.
            _phase = Phase.Applying;
            Resend();
            EndWhenApplied();
            return;
        }

        // If a commit message is lost, its writer queries the other writers.
        foreach (var part in Writers)
            Send(part.Name, new CommitRequest(_id, part.Session!.Value, IsAwaited: false));
        _phase = Phase.Over;
    }

    private void EndAborted(AbortCause cause)
    {
        SetOutcome(TransactionOutcome.Aborted, cause);
        foreach (var part in _isSnapshot ? [] : _parts.Values.AsEnumerable())
            Send(part.Name, part.Session is { } session ? new AbortRequest(_id, session) : new AbandonRequest(_id, null));
        _phase = Phase.Over;
    }

    private void EndUnknown()
    {
        SetOutcome(TransactionOutcome.Unknown, null);
        _phase = Phase.Over;
    }

    private void EndWhenApplied()
    {
        if (Writers.All(part => part.IsApplied))
            _phase = Phase.Over;
    }

    private void SetOutcome(TransactionOutcome outcome, AbortCause? cause)
    {
        Outcome = outcome;
        _effects.Add(new OutcomeEffect(outcome, cause));
    }
}
