namespace Cluster.Silo.Registers.Protocol;

/// <summary>
/// Applies all queued changes of a register as one batch, using CASPaxos (Rystsov, arXiv:1802.07000). It takes one round trip if the
/// proposer is already the leader or can prepare on its own replica, and two otherwise.
/// </summary>
internal sealed partial class UpdateRound(RegisterProposer proposer, RegisterOperation[] operations) : QuorumRound(proposer)
{
    private readonly List<ProposalMark> _tried = new(1);
    private Phase _phase;
    private Ballot _ballot;
    private Versioned _known = Versioned.Nothing;
    private Proposal? _other;
    private Proposal? _ownProposal;
    private Versioned? _ownBase;
    private bool _isProposing;

    private enum Phase
    {
        /// <summary>Waiting for the proposer's own replica to promise the ballot.</summary>
        PreparingHere,

        /// <summary>Waiting for a quorum to promise the ballot.</summary>
        Preparing,

        /// <summary>Completing an open proposal that the prepare phase found, since it may already be chosen.</summary>
        Finishing,

        /// <summary>Waiting for a quorum to accept our proposal.</summary>
        Proposing,

        /// <summary>The batch leaves the cached value unchanged. Checking that this value is still current.</summary>
        Confirming,

        /// <summary>The batch changes nothing. Writing the value that it read back to a quorum.</summary>
        Settling,

        /// <summary>Backing off in favor of a competing proposer.</summary>
        Yielding,
    }

    public bool IsYielding => _phase == Phase.Yielding;

    private long Epoch => Proposer.Configuration.Epoch;

    public override void Start()
    {
        _heldBack = null;
        if (Proposer.Lead is { } lead && _ownProposal is null)
        {
            (_ballot, _known) = (lead.Ballot, lead.Known);
            ProposeOwn(isGuarded: true);
        }
        else if (_ownProposal is null && FindOwnReplica() is { } own)
        {
            PrepareHere(own);
        }
        else
        {
            Prepare();
        }
    }

    public override void Resend()
    {
        if (_phase is Phase.Yielding or Phase.PreparingHere)
            Prepare();
        else if (_phase != Phase.Confirming && IsRefusedBySome)
            Yield();
        else
            base.Resend();
    }

    protected override void OnAnswer()
    {
        if (_phase == Phase.PreparingHere)
        {
            OnPreparedHere();
            return;
        }

        AskOwnReplicaIfSafe();
        if (_isProposing && IsRefusedByAll && Refusals.All(refusal => _tried.TrueForAll(refusal.State.Recent.Exclude)))
        {
            // No replica has accepted our proposal and none will, so it can never be chosen.
            (_ownProposal, _isProposing) = (null, false);
            Prepare();
            return;
        }

        if (_phase == Phase.Yielding)
            return;
        if (!HasQuorum)
        {
            if (IsQuorumImpossible)
                Yield();
            return;
        }

        switch (_phase)
        {
            case Phase.Preparing:
                OnPrepared(RegisterState.Merge(Agreed.Select(answer => answer.State)));
                break;
            case Phase.Finishing:
                OnOtherChosen();
                break;
            case Phase.Proposing:
                OnOwnChosen();
                break;
            case Phase.Confirming when !Agreed.All(answer => Confirms(answer.State)):
                Prepare();
                break;
            default:
                CompleteUnchanged();
                break;
        }
    }

    protected override ProposeRequest WithBase(ProposeRequest request) =>
        request with { BaseValue = _phase == Phase.Proposing ? _ownBase : _known };

    /// <summary>Whether a replica has the known value and nothing later. Its commit may still be on the way.</summary>
    private bool Confirms(RegisterState state) => state.Open is { } open
        ? (open.Ballot, open.Result.Version) == (_ballot, _known.Version)
        : state.Current.Version == _known.Version;

    private void Prepare()
    {
        Proposer.Lead = null;
        _ballot = Proposer.NextBallot();
        _phase = Phase.Preparing;
        (_isProposing, _heldBack) = (false, null);
        Ask(new PrepareRequest(Epoch, Proposer.Register, _ballot));
    }

    /// <summary>Backs off until the next <see cref="Resend"/>, which retries with a higher ballot.</summary>
    private void Yield()
    {
        Proposer.Lead = null;
        _phase = Phase.Yielding;
    }

    private void OnPrepared(RegisterState merged)
    {
        if (_ownProposal is not null)
        {
            Resolve(merged);
        }
        else if (merged.Open is { } open)
        {
            Finish(open, merged.Current);
        }
        else
        {
            _known = merged.Current;
            ProposeOwn(isGuarded: false);
        }
    }

    /// <summary>Proposes, under our ballot, the only value that may already be chosen on this base.</summary>
    private void Finish(Proposal open, Versioned current)
    {
        _known = current;
        _other = open with { Ballot = _ballot, Guarded = false };
        _phase = Phase.Finishing;
        Ask(new ProposeRequest(Epoch, Proposer.Register, _other, BaseBallot: null, current));
    }

    private void OnOtherChosen()
    {
        // Weaker reads and listings see only decided values, and this batch may make no proposal that would tell the replicas.
        _known = _other!.Result;
        Proposer.Announce(new CommitRequest(Epoch, Proposer.Register, _ballot, _known.Version));
        if (_ownProposal is null)
        {
            ProposeOwn(isGuarded: false);
        }
        else if (_known.Author == _ownProposal.Result.Author)
        {
            Complete();
        }
        else if (_known.Version == _ownProposal.Base)
        {
            ProposeAgain();
        }
        else
        {
            // Another proposal was chosen on our base, so ours never was and never will be.
            _ownProposal = null;
            ProposeOwn(isGuarded: false);
        }
    }

    /// <summary>Applies the batch to the known value. Returns false if that changes nothing.</summary>
    private bool TryMakeProposal(bool isGuarded)
    {
        var (value, steps, first) = (_known, 0, Proposer.Successor(_known.Version));
        var author = Proposer.NextOperation(after: _known.Author);
        foreach (var operation in operations)
        {
            var change = operation.Apply(value);
            if (change is not null)
            {
                steps += change.SkippedVersions;
                value = new Versioned(first.Plus(steps++), author, change.Value);
            }

            operation.Tentative = (value, change is not null);
        }

        if (steps == 0)
            return false;

        (_ownProposal, _ownBase) = (new Proposal(_ballot, _known.Version, value, isGuarded), _known);
        _tried.Clear();
        return true;
    }

    private void ProposeOwn(bool isGuarded)
    {
        if (TryMakeProposal(isGuarded))
        {
            AskToAccept(_ballot, isGuarded ? null : _known);
        }
        else if (isGuarded)
        {
            _phase = Phase.Confirming;
            Ask(new ReadRequest(Epoch, Proposer.Register));
        }
        else if (_phase == Phase.Finishing || Count(state => state.Current.Version == _known.Version) >= Quorum)
        {
            CompleteUnchanged();
        }
        else
        {
            _phase = Phase.Settling;
            Ask(new StoreRequest(Epoch, Proposer.Register, _known), state => state.Current.Version == _known.Version);
        }
    }

    private void AskToAccept(Ballot? baseBallot, Versioned? baseValue)
    {
        _tried.Add(_ownProposal!.Mark);
        _phase = Phase.Proposing;
        _isProposing = true;
        var request = new ProposeRequest(Epoch, Proposer.Register, _ownProposal, baseBallot, baseValue);
        if (_heldBack is null)
            Ask(request);
        else
            Ask(request with { Prepares = true }, only: IsNotHeldBack);
    }

    private void OnOwnChosen()
    {
        Proposer.Lead = new RegisterLead(_ballot, _ownProposal!.Result);
        Proposer.Announce(new CommitRequest(Epoch, Proposer.Register, _ballot, _ownProposal.Result.Version));
        Complete();
    }

    /// <summary>The next change can use our ballot, because we have proposed no successor of the known value under it.</summary>
    private void CompleteUnchanged()
    {
        Proposer.Lead = new RegisterLead(_ballot, _known);
        Complete();
    }

    private void Complete()
    {
        Proposer.Finish(this);
        foreach (var operation in operations)
            operation.CompleteTentative();
    }
}
