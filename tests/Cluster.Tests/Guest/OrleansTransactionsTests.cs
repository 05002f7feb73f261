using Cluster.Testing;
using Orleans.Concurrency;
using Orleans.Transactions.Abstractions;
using ClusterTransaction = Cluster.Transactions.ClusterTransaction;

namespace Cluster.Tests.Guest;

/// <summary>Grains with state of the package Microsoft.Orleans.Transactions, inside and around our transactions.</summary>
public sealed class OrleansTransactionsTests : IAsyncLifetime
{
    private LocalCluster _cluster = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _cluster = await LocalCluster.StartAsync(options =>
    {
        options.ConfigureSilo = silo => silo.UseTransactions();
        options.ConfigureClient = client => client.UseTransactions();
    });

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongFact]
    public async Task TheirsInsideOurs_FailsAtOnce_UnlessOursIsSuppressed()
    {
        var (from, to, attempts) = (Stock("from"), Stock("to"), 0);
        Func<Task>[] calls = [() => from.AddAsync(1), () => from.MoveAsync(to, 3), from.JoinAsync];
        await from.AddAsync(10);

        await _cluster.Client.Transactions.RunAsync(
            async _ =>
            {
                attempts++;
                await from.SuppressAsync();
                foreach (var call in calls)
                    AssertNamesTheRemedy(await Assert.ThrowsAsync<InvalidOperationException>(call));
                using (ClusterTransaction.Suppress())
                    await from.MoveAsync(to, 3);
            },
            cancellationToken: Token);

        Assert.Equal((1, 7, 3), (attempts, await from.ReadAsync(), await to.ReadAsync()));
    }

    [LongestFact]
    public async Task OursInsideTheirs_Fails_UnlessTheirsIsSuppressed()
    {
        var (stock, register) = (Stock("own"), _cluster.Client.Registers.Get<int>("own"));

        foreach (var call in (Func<Task>[])[() => stock.AddInOurTransactionAsync(1), () => stock.WriteRegisterAsync(1, false)])
            AssertNamesTheRemedy((await Assert.ThrowsAnyAsync<Orleans.Transactions.OrleansTransactionException>(call)).InnerException!);
        Assert.False((await register.ReadAsync(cancellationToken: Token)).Exists);
        await stock.WriteRegisterAsync(2, isIndependent: true);

        Assert.Equal((2, 2), ((await register.ReadAsync(cancellationToken: Token)).Value, await stock.ReadAsync()));
    }

    private static void AssertNamesTheRemedy(Exception refusal) =>
        Assert.Contains("UseClusterTransactions()", refusal.Message, StringComparison.Ordinal);

    private IStock Stock(string name) => _cluster.Client.Grains.GetGrain<IStock>(name);
}

public interface IStock : IGrainWithStringKey
{
    [Transaction(TransactionOption.CreateOrJoin)]
    Task AddAsync(int count);

    [Transaction(TransactionOption.Create)]
    Task MoveAsync(IStock target, int count);

    [Transaction(TransactionOption.Create)]
    Task AddInOurTransactionAsync(int count);

    [Transaction(TransactionOption.Create)]
    Task WriteRegisterAsync(int count, bool isIndependent);

    [Transaction(TransactionOption.CreateOrJoin)]
    Task<int> ReadAsync();

    [Transaction(TransactionOption.Suppress)]
    Task SuppressAsync();

    [Transaction(TransactionOption.Join)]
    Task JoinAsync();
}

[GenerateSerializer]
public sealed class StockLevel
{
    [Id(0)]
    public int Count { get; set; }
}

[Reentrant]
public sealed class StockGrain([TransactionalState("level", "Default")] ITransactionalState<StockLevel> level, ClusterClient cluster)
    : Grain, IStock
{
    public Task AddAsync(int count) =>
        level.PerformUpdate(
            now => now.Count = now.Count + count >= 0 ? now.Count + count : throw new InvalidOperationException("Sold out."));

    public async Task MoveAsync(IStock target, int count)
    {
        await target.AddAsync(count);
        await AddAsync(-count);
    }

    public Task AddInOurTransactionAsync(int count) => cluster.Transactions.RunAsync(_ => AddAsync(count));

    public async Task WriteRegisterAsync(int count, bool isIndependent)
    {
        using (isIndependent ? ClusterTransaction.Suppress() : null)
            await cluster.Registers.Get<int>(this.GetPrimaryKeyString()).WriteAsync(count);
        await AddAsync(count);
    }

    public Task<int> ReadAsync() => level.PerformRead(now => now.Count);

    public Task SuppressAsync() => Task.CompletedTask;

    public Task JoinAsync() => Task.CompletedTask;
}
