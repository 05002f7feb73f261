namespace Cluster.Silo.Registers.Protocol;

internal sealed partial class UpdateRound
{
    /// <summary>
    /// Whether our proposal was made before this epoch's sweep, which decided every proposal that a member held. So none holds ours, and
    /// it is made anew at the origin: below that, it would not bury the weaker writes that were made since the sweep began.
    /// </summary>
    private bool PrecedesSweep =>
        Proposer.Configuration is { SweepBefore: not null, Origin: var origin } && _mine!.Result.Version.Time < origin;

    /// <summary>
    /// Our proposal failed to be accepted by a quorum, yet some replica may hold it and somebody may have it chosen. A quorum that has
    /// promised our new ballot shows whether it was chosen, can still be, or is over.
    /// </summary>
    private void Resolve(RegisterState merged)
    {
        var mine = _mine!;
        if (merged.Current.Author == mine.Result.Author)
            Complete();
        else if (merged.Current.Version > mine.Base ? WasLeftOut(merged.Current) : PrecedesSweep)
            StartOver(merged);
        else if (merged.Current.Version > mine.Base)
            Lose();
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
    private bool WasLeftOut(Versioned current) => current.IsBlank && _mine!.Result.Author.Number >= current.Author.Number;

    private void StartOver(RegisterState merged)
    {
        _mine = null;
        OnPrepared(merged);
    }

    /// <summary>
    /// Nothing else was chosen on our base, nor anything newer completed: what we proposed is as good under the new ballot.
    /// </summary>
    private void ProposeAgain()
    {
        _mine = _mine! with { Ballot = _ballot, Guarded = false };
        AskToAccept(baseBallot: null, _mineBase);
    }

    /// <summary>The register has moved on from our base, and whether over our proposal or past it these answers don't tell.</summary>
    private void Lose()
    {
        Proposer.Finish(this);
        foreach (var operation in operations)
            operation.Lose(new ProposedChange(_mine!.Result.Author, _mine.Base));
    }
}
