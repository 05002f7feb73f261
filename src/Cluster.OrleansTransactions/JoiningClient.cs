using Cluster.Transactions.Running;
using OrleansContext = Orleans.Transactions.TransactionContext;

namespace Cluster.OrleansTransactions;

/// <summary>Lets <c>RunTransaction</c> join a <c>RunAsync</c>, of which Orleans' own client knows nothing.</summary>
internal sealed class JoiningClient(ITransactionClient orleans) : ITransactionClient
{
    public static void RefuseCommit(TransactionScope scope) =>
        scope.Refuse("a RunTransaction within it returned false", new InvalidOperationException("The code asked for an abort."));

    public Task RunTransaction(TransactionOption transactionOption, Func<Task> transactionDelegate) =>
        RunTransaction(transactionOption, transactionDelegate, useExclusiveLock: false);

    public Task RunTransaction(TransactionOption transactionOption, Func<Task<bool>> transactionDelegate) =>
        RunTransaction(transactionOption, transactionDelegate, useExclusiveLock: false);

    public Task RunTransaction(TransactionOption transactionOption, Func<Task> transactionDelegate, bool useExclusiveLock)
    {
        ArgumentNullException.ThrowIfNull(transactionDelegate);
        return RunTransaction(transactionOption, CommitAsync, useExclusiveLock);

        async Task<bool> CommitAsync()
        {
            await transactionDelegate().ConfigureAwait(true);
            return true;
        }
    }

    public async Task RunTransaction(TransactionOption transactionOption, Func<Task<bool>> transactionDelegate, bool useExclusiveLock)
    {
        ArgumentNullException.ThrowIfNull(transactionDelegate);
        var isUpToOrleans = transactionOption == TransactionOption.Create || OrleansContext.GetTransactionInfo() is not null;
        if (isUpToOrleans || TransactionScope.FindActive() is not { } scope)
            await orleans.RunTransaction(transactionOption, transactionDelegate, useExclusiveLock).ConfigureAwait(true);
        else if (transactionOption is TransactionOption.Suppress or TransactionOption.NotAllowed)
            throw new NotSupportedException($"Code with the option {transactionOption} cannot be run within a transaction.");
        else if (!await NestedRun.RunAsync(scope, transactionDelegate).ConfigureAwait(true))
            RefuseCommit(scope);
    }
}
