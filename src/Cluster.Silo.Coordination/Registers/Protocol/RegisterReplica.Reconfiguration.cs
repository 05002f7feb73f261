namespace Cluster.Silo.Registers.Protocol;

internal sealed partial class RegisterReplica
{
    /// <summary>
    /// Starts joining a configuration, and rejects earlier epochs from now on. Returns the transfer to run, or null if the configuration is
    /// outdated, names another disk, or this replica has already caught up.
    /// </summary>
    public ReplicaResult<StateTransfer?> Join(string name, ReplicaConfiguration configuration)
    {
        if (configuration.Epoch < Epoch
            || CompleteEpoch == configuration.Epoch
            || configuration.Epoch <= Doubt?.Through
            || !configuration.Members.Contains(new ReplicaMember(name, Incarnation)))
        {
            return Respond<StateTransfer?>(null, 0);
        }

        Seal(configuration.Epoch);
        return Respond<StateTransfer?>(BeginTransfer(configuration), 0);
    }

    /// <summary>
    /// Returns a page of registers for a replica that joins a later configuration. This replica then rejects earlier epochs, so that the
    /// transfer cannot miss a decision.
    /// </summary>
    public ReplicaResult<FetchResponse> Fetch(FetchRequest request)
    {
        // A silo that restarted with another disk is not the requested member. Its data may belong to another map.
        if (request.Incarnation != Incarnation)
            return Respond(new FetchResponse(FetchAnswer.Incomplete, Evidence.Lost), 0);
        if (request.Epoch < Epoch)
            return Respond(new FetchResponse(FetchAnswer.StaleEpoch), 0);

        Seal(request.Epoch);
        if (CompleteEpoch < request.SourceEpoch || Evidence == Evidence.Unknown)
            return Respond(new FetchResponse(FetchAnswer.Incomplete, Evidence), 0);

        var page = Page(request);
        return Respond(page, EntryCount);
    }

    /// <summary>Installs a complete transfer. The replica votes as soon as the entries are durable.</summary>
    /// <returns>The epoch that this replica is complete for.</returns>
    public ReplicaResult<long> Install(StateTransfer transfer)
    {
        if (!transfer.IsComplete)
            throw new InvalidOperationException("Only a complete transfer can be installed.");
        if (transfer.Configuration.Epoch == Epoch && CompleteEpoch < Epoch)
        {
            TakeOver(transfer);
            Change(new EpochEntry(Epoch, Epoch));
            Doubt = null;
        }

        return Respond(CompleteEpoch, EntryCount);
    }

    /// <summary>Returns the replica's epochs. The response waits until they are durable.</summary>
    public ReplicaResult<ReplicaEpochs> GetEpochs() => Respond(Epochs, 0);

    private void Seal(long epoch)
    {
        if (epoch > Epoch)
            Change(new EpochEntry(epoch, CompleteEpoch));
    }
}
