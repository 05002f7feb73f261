using Cluster.Transactions;
using Orleans.Concurrency;

namespace Orders;

/// <summary>A customer's money, in cents.</summary>
public interface IWalletGrain : IGrainWithStringKey
{
    Task<long> GetBalanceAsync();

    Task DepositAsync(long amount);

    Task<bool> TryWithdrawAsync(long amount);
}

[Reentrant]
public sealed class WalletGrain([TransactionalState("balance")] ITransactionalState<long> balance) : Grain, IWalletGrain
{
    public Task<long> GetBalanceAsync() => balance.ReadAsync();

    public Task DepositAsync(long amount) => balance.UpdateAsync(now => checked(now + amount));

    public async Task<bool> TryWithdrawAsync(long amount)
    {
        var now = await balance.ReadForUpdateAsync();
        if (now < amount)
            return false;

        await balance.WriteAsync(now - amount);
        return true;
    }
}
