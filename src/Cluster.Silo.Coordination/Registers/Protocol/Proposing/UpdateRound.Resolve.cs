namespace Cluster.Silo.Registers.Protocol;

internal sealed partial class UpdateRound
{
    /// <summary>
    /// Whether our proposal predates this epoch's sweep. The sweep decided every proposal that a member held, so no member holds ours. It
    /// must be recreated at the origin: a lower version would not supersede weaker writes made since the sweep began.
    /// </summary>
    private bool PrecedesSweep =>
        Proposer.Configuration is { SweepBefore: not null, Origin: var origin } && _ownProposal!.Result.Version.Time < origin;

    /// <summary>
    /// Resolves our proposal after it missed a quorum. A replica may still hold it, and another proposer may get it chosen. The quorum that
    /// promised our new ballot shows whether it was chosen, can still be chosen, or is obsolete.
    /// </summary>
    private void Resolve(RegisterState merged)
    {
        var mine = _ownProposal!;
        if (merged.Current.Author == mine.Result.Author)
            Complete();
        else if (merged.Current.Version > mine.Base ? WasLeftOut(merged.Current) : PrecedesSweep)
            StartOver(merged);
        else if (merged.Current.Version > mine.Base)
            CompleteUnknown();
        else if (merged.Open is not { } open)
            ProposeAgain();
        else if (open.Base == mine.Base || open.Result.Version == mine.Base)
            Finish(open, merged.Current);
        else
            ProposeAgain();
    }

    /// <summary>
    /// Whether a sweep shows that our proposal was never chosen. It removes only changes with lower numbers than the floor's, so it
    /// would have kept ours, and whatever was built on it.
    /// </summary>
    private bool WasLeftOut(Versioned current) => current.IsBlank && _ownProposal!.Result.Author.Number >= current.Author.Number;

    private void StartOver(RegisterState merged)
    {
        _ownProposal = null;
        OnPrepared(merged);
    }

    /// <summary>
    /// Retries our proposal under the new ballot. This is safe because nothing else was chosen on its base, and nothing newer completed.
    /// </summary>
    private void ProposeAgain()
    {
        _ownProposal = _ownProposal! with { Ballot = _ballot, Guarded = false };
        AskToAccept(baseBallot: null, _ownBase);
    }

    /// <summary>Reports an unknown outcome: the register is past our base, and the responses don't show if our proposal won.</summary>
    private void CompleteUnknown()
    {
        Proposer.Finish(this);
        foreach (var operation in operations)
            operation.CompleteUnknown(new ProposedChange(_ownProposal!.Result.Author, _ownProposal.Base));
    }
}
