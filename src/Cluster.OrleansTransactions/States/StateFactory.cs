using Cluster.Transactions.Calling;
using Microsoft.Extensions.Options;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Transactions.Abstractions;

namespace Cluster.OrleansTransactions;

/// <summary>Creates what a grain's constructor asks of Orleans.Transactions.</summary>
internal sealed class StateFactory(
    IGrainContextAccessor contexts, IGrainParticipants participants, ClusterClient cluster, Serializer serializer,
    IOptions<OrleansTransactionsOptions> options) : ITransactionalStateFactory, ITransactionCommitterFactory
{
    public ITransactionalState<TState> Create<TState>(TransactionalStateConfiguration config)
        where TState : class, new()
    {
        var grain = contexts.GrainContext
            ?? throw new InvalidOperationException("Transactional state belongs to a grain: create it in the grain's constructor.");
        var item = new StateItem<TState>(participants.Of(grain), config.StateName, serializer);
        var mover = new StateMover<TState>(item, new OldStorage<TState>(grain, config), cluster.Transactions, options.Value);
        OldStorageExtension.Add(grain, config.StateName, mover);
        return new ClusterState<TState>(item, mover);
    }

    public ITransactionCommitter<TService> Create<TService>(ITransactionCommitterConfiguration config)
        where TService : class => throw new NotSupportedException(
        $"The grain {contexts.GrainContext?.GrainId} asks for an ITransactionCommitter<{typeof(TService).Name}>, which Cluster does not "
            + "offer: its participants decide by their votes, so no outside service can have the last word. Enlist an "
            + "ITransactionParticipant, or send a message that is delivered after the commit.");
}
