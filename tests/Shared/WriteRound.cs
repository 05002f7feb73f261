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

/// <summary>Lets tests leave a current value on a minority of replicas, which reads must repair.</summary>
internal static class LeaderlessWrites
{
    /// <summary>A linearizable plain write that never waits for other proposers, in two round trips.</summary>
    /// <remarks>Not for shards that are swept: it could come between a version and a successor that is lifted to the origin.</remarks>
    public static RegisterOperation WriteWithoutLead(
        this RegisterProposer proposer, byte[]? value, Action<RegisterOperation>? completed = null)
    {
        // This write outdates the cached version, so the replicas would reject proposals based on it.
        proposer.Lead = null;
        var operation = new RegisterOperation(null, completed) { IsBegun = true };
        new WriteRound(proposer, operation, value).Start();
        return operation;
    }
}
