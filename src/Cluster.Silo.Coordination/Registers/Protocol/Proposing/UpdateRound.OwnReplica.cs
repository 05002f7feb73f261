namespace Cluster.Silo.Registers.Protocol;

/// <remarks>
/// Saves the round trip of the prepare phase where two replicas are a quorum. The proposer's own replica promises first. Each other one
/// then promises and accepts in one step, if its state would have led to the same proposal.
/// </remarks>
internal sealed partial class UpdateRound
{
    /// <summary>The proposer's own replica, while it must not get the proposal. Otherwise null.</summary>
    private string? _heldBack;

    protected override void OnNotServing()
    {
        if (_phase == Phase.PreparingHere)
            Prepare();
    }

    private string? FindOwnReplica() => Quorum == 2 ? Proposer.OwnReplica?.Invoke(Proposer.Configuration) : null;

    private bool IsNotHeldBack(string replica) => replica != _heldBack;

    private void PrepareHere(string own)
    {
        (_phase, _ballot, _heldBack) = (Phase.PreparingHere, Proposer.GuessBallot(), own);
        Ask(new PrepareRequest(Epoch, Proposer.Register, _ballot), only: replica => replica == own);
    }

    /// <summary>One promise is not enough to finish an open proposal, nor to conclude that nothing changes.</summary>
    private void OnPreparedHere()
    {
        if (Agreed.SingleOrDefault()?.Settled is { } value)
        {
            _known = value;
            if (TryMakeProposal(isGuarded: true))
            {
                AskToAccept(baseBallot: null, baseValue: null);
                return;
            }
        }

        Prepare();
    }

    /// <summary>Until a second replica has promised, the proposal may contradict a chosen one, so no replica may hold it.</summary>
    private void AskOwnReplicaIfSafe()
    {
        if (_heldBack is not { } own || !Agreed.Any())
            return;

        _heldBack = null;
        AskToo(own);
    }
}
