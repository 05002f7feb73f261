using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Repair;

namespace Cluster.Silo.Registers.Protocol;

/// <remarks>Both ends of a state transfer: serving pages as a source, and installing them as a joining replica.</remarks>
internal sealed partial class RegisterReplica
{
    private StateTransfer BeginTransfer(ReplicaConfiguration configuration)
    {
        SweepIfActivated(configuration.SourceEpoch);
        return new StateTransfer(configuration) { Digests = TransferPages.Digests(_table), OwnFloor = Floor.Version };
    }

    private FetchResponse Page(FetchRequest request)
    {
        SweepIfActivated(request.SourceEpoch);

        // The requester must receive all weaker values below the origin, so stop creating them.
        Weak.Raise(request.WeakOrigin ?? 0);
        if (request.WithCollections && Weak.Bytes > 0)
            LogWeakChanges();
        var (page, next) = TransferPages.Write(_table, request);
        return new FetchResponse(FetchAnswer.Page, Evidence, IsLast: next == MerkleTree.Leaves, page, next, Floor);
    }

    /// <summary>
    /// Delays the response until all weaker changes are durable. A silo that lost a change that others have seen would reuse its ID.
    /// </summary>
    private void LogWeakChanges()
    {
        foreach (var (key, state) in Weak.Unwritten.ToList())
            Change(new MergedEntry(key, state));

        // Other changes may be in the log, but not synced yet. This entry comes after them.
        Change(new EpochEntry(Epoch, CompleteEpoch));
    }

    /// <summary>Replaces this replica's state with the sources' state. A register that they lack may have been swept.</summary>
    private void TakeOver(StateTransfer transfer)
    {
        var (configuration, merged) = (transfer.Configuration, transfer.Merged);
        if (configuration.SourceEpoch == 0)
        {
            RestartEmpty();
            return;
        }

        var replaced = Enumerable.Range(0, MerkleTree.Leaves).Where(leaf => _table.HasLeaf(leaf) && !merged.IsOwn(leaf));
        foreach (var register in replaced.SelectMany(_table.NamesIn).Where(register => !merged.Registers.ContainsKey(register)).ToList())
            Change(new InstalledEntry(register, RegisterState.Initial));
        foreach (var (register, sent) in merged.Registers)
        {
            if (_table.Find(register) is not { } own)
            {
                Change(new InstalledEntry(register, sent));
                continue;
            }

            var state = IsOwn(register) ? RegisterState.Merge([own, sent.Unpack()]) : sent.Unpack();
            if (!state.IsSameAs(own))
                Change(new InstalledEntry(register, state));

            // The sources may have it only as a proposal. Weaker readers have seen it here, and must not see an older one.
            if (own.Current is { IsBlank: false } seen && seen.Version > state.Current.Version)
                Change(new MergedEntry(Weak.KeyOf(register), ConvergentState.Of(seen.Version, seen.Value)));
        }

        if (merged.Floor.Value != Floor)
            Forget(Weak.Values.Where(held => !merged.Weak.ContainsKey(held.Key) && !Weak.HasStrong(held.Key)), merged.Floor.Time);
        foreach (var (key, value) in merged.Weak.Where(sent => !(Weak[sent.Key].Value?.Version >= sent.Value.Version)))
            Change(new MergedEntry(key, ConvergentState.Of(value)));
        foreach (var (key, state) in merged.Collections)
            Change(new MergedEntry(key, state));
        SetFloor(merged.Floor);
        var sweep = configuration.SweepBefore is { } before ? new SweepEntry(Epoch, configuration.Origin, before) : SweepEntry.None;
        if (sweep != _sweep)
            Change(sweep);

        bool IsOwn(string register) => merged.IsOwn(_table.LeafOf(register));
    }

    /// <summary>Clears a shard that restarts empty. Weaker readers still see this replica's values until the next writes.</summary>
    private void RestartEmpty()
    {
        SetFloor(FloorEntry.None);
        foreach (var (register, state) in _table.All.ToList())
        {
            Change(new InstalledEntry(register, RegisterState.Initial));
            if (state.Decided() is var (version, value))
                Change(new MergedEntry(Weak.KeyOf(register), ConvergentState.Of(version, value)));
        }
    }
}
