namespace Cluster.Tests.Transactions;

public interface IAccountGrain : IGrainWithStringKey
{
    Task<long> BalanceAsync();

    Task<int> EntriesAsync();

    Task AddAsync(long amount);

    /// <summary>Adds the amount, then acquires and releases a lock.</summary>
    Task AddThenLockAsync(long amount, string name);

    Task TransferAsync(string to, long amount);

    /// <summary>Throws if the balance is below <paramref name="least"/>.</summary>
    Task RequireAsync(long least);

    /// <summary>Adds to another account, and to this one instead when the other refuses.</summary>
    Task AddToOtherOrHereAsync(string other, long amount);

    /// <summary>Calls another account without awaiting the call.</summary>
    Task BeginAndReturnAsync(string other);

    /// <summary>Tries to write a register in the caller's transaction.</summary>
    Task WriteRegisterAsync(string register);

    Task DeactivateAsync();
}
