namespace Bank;

/// <summary>An account, keyed by its owner's name.</summary>
internal interface IAccountGrain : IGrainWithStringKey
{
    Task<long> BalanceAsync();

    /// <summary>Adds an amount to the balance. A negative amount is a withdrawal.</summary>
    /// <exception cref="InvalidOperationException">The balance would fall below zero.</exception>
    Task AddAsync(long amount);
}
