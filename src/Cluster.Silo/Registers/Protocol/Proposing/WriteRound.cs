namespace Cluster.Silo.Registers.Protocol;

/// <summary>
/// A leaderless write in two round trips, which no other proposer can block. It reads the newest version from a quorum, then stores the
/// value under a higher one (Lynch and Shvartsman's multi-writer form of ABD).
/// </summary>
internal sealed class WriteRound(RegisterProposer proposer, RegisterOperation operation, byte[]? value) : QuorumRound(proposer)
{
    private Versioned? _written;

    public override void Start()
    {
        // A value stored on any replica may have been read, so a restarted round keeps its version.
        if (_written is null)
            Ask(new ReadRequest(Proposer.Configuration.Epoch, Proposer.Register));
        else
            Ask(new StoreRequest(Proposer.Configuration.Epoch, Proposer.Register, _written));
    }

    protected override void OnAnswer()
    {
        if (!HasQuorum)
            return;
        if (_written is null)
        {
            _written = Proposer.Write(RegisterState.Merge(Agreed.Select(answer => answer.State)).Current.Version, value);
            Start();
        }
        else
        {
            Proposer.Finish(this);
            operation.Complete(_written, changed: true);
        }
    }
}
