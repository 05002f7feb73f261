using Orleans.Concurrency;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace Cluster.Tests.OrleansApi;

/// <summary>Written against Orleans.Transactions alone.</summary>
public interface IPurse : IGrainWithStringKey
{
    [Transaction(TransactionOption.CreateOrJoin)]
    Task AddAsync(int amount);

    [Transaction(TransactionOption.Join)]
    Task JoinAndAddAsync(int amount);

    [Transaction(TransactionOption.Create)]
    Task AddAloneAsync(int amount);

    [Transaction(TransactionOption.CreateOrJoin)]
    Task<int> ReadAsync();

    [Transaction(TransactionOption.CreateOrJoin), UseExclusiveLock]
    Task<int> ReadExclusivelyAsync();

    [Transaction(TransactionOption.CreateOrJoin), ReadOnly]
    Task AddAsReaderAsync();

    [Transaction(TransactionOption.CreateOrJoin)]
    Task SetNoteAsync(int length);

    [Transaction(TransactionOption.Create)]
    Task PayAsync(IPurse other, int amount);

    [Transaction(TransactionOption.Supported)]
    Task<string?> SupportedIdAsync();

    [Transaction(TransactionOption.Suppress)]
    Task<string?> SuppressedIdAsync();

    [Transaction(TransactionOption.NotAllowed)]
    Task ForbiddenAsync();

    Task AddThroughAsync(IPurse other, int amount);
}

public interface IVault : IGrainWithStringKey
{
    Task OpenAsync();
}

[GenerateSerializer]
public sealed class Coins
{
    public const int Opening = 100;

    [Id(0)]
    public int Count { get; set; } = Opening;

    [Id(1)]
    public string Note { get; set; } = "";
}

/// <summary>Not reentrant, as in Orleans' sample.</summary>
public sealed class Purse([TransactionalState("coins", Purse.Storage)] ITransactionalState<Coins> coins) : Grain, IPurse
{
    public const string Storage = "purses";

    public Task AddAsync(int amount) => coins.PerformUpdate(state =>
        state.Count = state.Count + amount >= 0 ? state.Count + amount : throw new InvalidOperationException("Too few coins."));

    public Task JoinAndAddAsync(int amount) => AddAsync(amount);

    public Task AddAloneAsync(int amount) => AddAsync(amount);

    public Task<int> ReadAsync() => coins.PerformRead(state => state.Count);

    public Task<int> ReadExclusivelyAsync() => ReadAsync();

    public Task AddAsReaderAsync() => AddAsync(1);

    public Task SetNoteAsync(int length) => coins.PerformUpdate(state => state.Note = new string('x', length));

    public async Task PayAsync(IPurse other, int amount)
    {
        await other.JoinAndAddAsync(amount);
        await AddAsync(-amount);
    }

    public Task<string?> SupportedIdAsync() => Task.FromResult(TransactionContext.GetTransactionInfo()?.Id);

    public Task<string?> SuppressedIdAsync() => SupportedIdAsync();

    public Task ForbiddenAsync() => Task.CompletedTask;

    public Task AddThroughAsync(IPurse other, int amount) => other.AddAsync(amount);
}

public sealed class Vault([TransactionCommitter("bank", Purse.Storage)] ITransactionCommitter<IDisposable> committer) : Grain, IVault
{
    public Task OpenAsync() => Task.FromResult(committer);
}
