using Cluster.Registers;
using Cluster.Registers.Typing;
using Cluster.Transactions.Protocol;
using Cluster.Transactions.Running;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;
using OrleansContext = Orleans.Transactions.TransactionContext;
using TransactionAbortedException = Cluster.Transactions.TransactionAbortedException;

namespace Cluster.OrleansTransactions;

/// <summary>Orleans' transactional state on a participant of Cluster. Each function gets its own copy of the value.</summary>
internal sealed class ClusterState<T>(StateItem<T> item, StateMover<T> mover) : ITransactionalState<T>
    where T : class, new()
{
    private bool _isInFunction;

    public Task<TResult> PerformRead<TResult>(Func<T, TResult> readFunction) => PerformAsync(readFunction, writes: false);

    public Task<TResult> PerformUpdate<TResult>(Func<T, TResult> updateFunction) => PerformAsync(updateFunction, writes: true);

    private static TransactionScope FindScope(TransactionInfo? info)
    {
        var scope = TransactionScope.Current;
        if (info is null)
        {
            return scope ?? throw new OrleansTransactionException(
                "Transactional state is used outside of a transaction. Give the grain's method a [Transaction] attribute.");
        }

        return scope is not null && OrleansBridge.GuidOf(scope.Context.Id) == info.TransactionId
            ? scope
            : throw new NotSupportedException(
                "The transaction was started by Orleans' own engine, but this state is on Cluster's. "
                    + "Replace UseTransactions() by UseClusterTransactions() in the program that started it.");
    }

    private Task<TResult> PerformAsync<TResult>(Func<T, TResult> function, bool writes)
    {
        ArgumentNullException.ThrowIfNull(function);
        if (_isInFunction)
            throw new LockRecursionException($"The state '{item.Name}' is used from within one of its own operations.");
        var info = OrleansContext.GetTransactionInfo();
        var transaction = FindScope(info).Context;
        if (writes && transaction.IsReadOnly)
            throw new OrleansReadOnlyViolatedException(OrleansBridge.GuidOf(transaction.Id).ToString());
        var wantsExclusive = writes || info?.UseExclusiveLock == true;
        return RunAsync(function, transaction.Id, wantsExclusive && !transaction.IsReadOnly, writes);
    }

    private async Task<TResult> RunAsync<TResult>(Func<T, TResult> function, TransactionId transaction, bool isExclusive, bool writes)
    {
        try
        {
            await mover.EnsureImportedAsync().ConfigureAwait(true);
            var read = isExclusive
                ? await item.Items.LockAsync(item.Name).ConfigureAwait(true)
                : await item.Items.OperateAsync(item.Name, Access.Read, null).ConfigureAwait(true);
            var value = item.Decode(read);
            var result = Invoke(function, value);
            if (!writes)
                return result;

            TypedValue.CheckUpdate<T>(item.Serializer, read, item.Name);
            await item.Items.OperateAsync(item.Name, Access.Write, item.Encode(value)).ConfigureAwait(true);
            return result;
        }
        catch (Exception lost) when (lost is TransactionAbortedException or QuorumUnreachableException)
        {
            throw new OrleansBrokenTransactionLockException(OrleansBridge.GuidOf(transaction).ToString(), $"at '{item.Name}'", lost);
        }
    }

    private TResult Invoke<TResult>(Func<T, TResult> function, T value)
    {
        _isInFunction = true;
        try
        {
            return function(value);
        }
        finally
        {
            _isInFunction = false;
        }
    }
}
