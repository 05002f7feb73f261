namespace Cluster.Silo.Registers.Protocol;

/// <summary>
/// A linearizable read: one round trip if a quorum agrees, otherwise two. The second ensures that a quorum holds the result before the read
/// returns. It writes back a decided value, as in ABD, or resends an open proposal under that proposal's ballot.
/// </summary>
/// <remarks>
/// A bounded read returns the decided value in one round trip if an open proposal is within its version bound. No completed write can be
/// newer than that proposal: a replica that accepted a successor would have reported the proposal as decided.
/// </remarks>
internal sealed class ReadRound(RegisterProposer proposer, RegisterOperation operation, long maxVersionsBehind) : QuorumRound(proposer)
{
    private Versioned? _found;

    public bool IsFor(RegisterOperation read) => ReferenceEquals(operation, read);

    public override void Start()
    {
        _found = null;
        Ask(new ReadRequest(Proposer.Configuration.Epoch, Proposer.Register), spares: true);
    }

    protected override void OnAnswer()
    {
        if (_found is null && HasQuorum)
            Decide(RegisterState.Merge(Agreed.Select(answer => answer.State)));
        else if (_found is not null && HasQuorum)
            Complete(_found);
        else if (_found is not null && IsRefusedBySome)
            Start();
    }

    private void Decide(RegisterState merged)
    {
        var epoch = Proposer.Configuration.Epoch;
        if (merged.Open is { } ahead && ahead.Result.Version.Step - merged.Current.Version.Step <= maxVersionsBehind)
        {
            Complete(merged.Current, ahead.Result.Version.Step - merged.Current.Version.Step);
        }
        else if (merged.Open is { } open)
        {
            // The proposal may already be chosen and acknowledged, so the read must not ignore it.
            _found = open.Result;
            bool Holds(RegisterState state) => state.Open is { } own && own.Ballot == open.Ballot && own.Base == open.Base;
            if (Count(Holds) >= Quorum)
                Complete(_found);
            else
                Ask(new ProposeRequest(epoch, Proposer.Register, open, BaseBallot: null, merged.Current), Holds);
        }
        else
        {
            _found = merged.Current;
            if (_found.Version.Step > 0)
            {
                // A current value with a nonzero step was chosen. A quorum accepted it and every later quorum sees it, so no write-back is
                // needed.
                Complete(_found);
                return;
            }

            bool Holds(RegisterState state) => state.Current.Version == merged.Current.Version;
            if (Count(Holds) >= Quorum)
                Complete(_found);
            else
                Ask(new StoreRequest(epoch, Proposer.Register, merged.Current), Holds);
        }
    }

    private void Complete(Versioned found, long versionsBehind = 0)
    {
        Proposer.Finish(this);
        operation.Complete(found, changed: false, versionsBehind);
    }
}
