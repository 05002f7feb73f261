using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;
using Orleans.Transactions.Abstractions;

namespace Cluster.OrleansTransactions;

/// <summary>What Orleans' engine has stored for one state. Must be used on the grain's scheduler.</summary>
internal sealed class OldStorage<T>(IGrainContext grain, TransactionalStateConfiguration config)
    where T : class, new()
{
    public string Description => $"The state '{config.StateName}' of {grain.GrainId}";

    /// <summary>
    /// Finds the last committed value and its sequence number, which is 0 if there is none. A prepared transaction has committed if its
    /// manager has a record of it. The manager keeps that record until all participants have applied the commit.
    /// </summary>
    public static async Task<(T Value, long Sequence)> FindCommittedAsync(TransactionalStorageLoadResponse<T> stored)
    {
        var prepared = stored.PendingStates
            .Where(pending => pending.SequenceId > stored.CommittedSequenceId && pending.TransactionManager.Reference is not null);
        foreach (var pending in prepared.OrderByDescending(pending => pending.SequenceId))
        {
            var manager = pending.TransactionManager.Reference.AsReference<IOldStorageExtension>();
            if (await manager.HasCommittedAsync(pending.TransactionManager.Name, Guid.Parse(pending.TransactionId)).ConfigureAwait(true))
                return (pending.State, pending.SequenceId);
        }

        return (stored.CommittedState, stored.CommittedSequenceId);
    }

    public Task<TransactionalStorageLoadResponse<T>> LoadAsync() => Open().Load();

    /// <summary>Commits a value. The records of commits stay, because other grains may still be prepared for them.</summary>
    public async Task StoreAsync(T value, long after)
    {
        var storage = Open();
        var stored = await storage.Load().ConfigureAwait(true);
        var pending = new PendingTransactionState<T>
        {
            SequenceId = Math.Max(after, stored.CommittedSequenceId) + 1,
            TransactionId = Guid.NewGuid().ToString(),
            TimeStamp = stored.Metadata.TimeStamp,
            State = value,
        };
        await storage.Store(stored.ETag, stored.Metadata, [pending], pending.SequenceId, stored.CommittedSequenceId).ConfigureAwait(true);
    }

    private ITransactionalStateStorage<T> Open()
    {
        try
        {
            return grain.ActivationServices.GetRequiredService<INamedTransactionalStateStorageFactory>()
                .Create<T>(config.StorageName, config.StateName);
        }
        catch (InvalidOperationException missing)
        {
            throw new InvalidOperationException(
                $"{Description} may have a value in the storage '{config.StorageName ?? "Default"}', which cannot be opened. Register that "
                    + $"storage, or set {OrleansTransactionsOptions.SectionName}:OldStorage to Ignore if it holds nothing.",
                missing);
        }
    }
}
