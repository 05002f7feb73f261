namespace Cluster.Benchmarks.Transactions.Peers;

/// <summary>An account that uses Orleans.Transactions.</summary>
public interface IPeerAccount : IGrainWithIntegerKey
{
    /// <summary>Adds an amount; throws when the account would be negative.</summary>
    [Transaction(TransactionOption.CreateOrJoin)]
    Task AddAsync(long amount);

    /// <summary>Returns the balance.</summary>
    [Transaction(TransactionOption.CreateOrJoin)]
    Task<long> BalanceAsync();
}
